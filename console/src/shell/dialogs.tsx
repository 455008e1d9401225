// The dialogs of every page: find and do, all keys, and the person's own settings.

import { useState } from 'preact/hooks';
import { outer } from '../api/base';
import { get, send } from '../api/client';
import { definitionOf, nameOf } from '../api/known';
import { useLoad } from '../api/live';
import { may, me, session } from '../api/session';
import { closeDialog, Dialog, toastProblem } from '../kit/dialog';
import { Icon, type IconName } from '../kit/icons';
import { allKeys, capOf } from '../kit/keys';
import { Labelled } from '../kit/parts';
import { go } from '../route';
import { t } from '../words';
import { hasText, LISTS, loadItems, pathOf, titleOf, untitled, type List } from '../inbox/items';
import { ChoosePerson } from './door';
import { links, otherLinks } from './side';
import { applyTheme } from './theme';

interface Hit {
  icon: IconName;
  label: string;
  more?: string | null;
  path: string;
}

const HITS_MAX = 8;

const mayBeNumber = (text: string) => /^\S{3,}\d$/.test(text);

const itemsWith = async (list: List, text: string) => (await loadItems(list, HITS_MAX, false, { text })).items;

/** A text is only looked for in the newer instances, so a number is also looked up in the index. */
async function instancesWith(text: string) {
  const filters = mayBeNumber(text) ? [{ business_key: text }, { text }] : [{ text }];
  const found = filters.map(it => get('/v1/instances', { ...it, descending: true, page_size: HITS_MAX }));
  return (await Promise.all(found)).flatMap(it => it.instances);
}

/** The instances that had this id in the system that they were imported from. */
const importedAs = async (id: string) => (await get('/v1/imported', { id })).instances;

function useHits(text: string): Hit[] {
  const own = useLoad(() => Promise.all(LISTS.map(it => loadItems(it, 200))), []).data ?? [];
  const startable = useLoad(() => get('/v1/startable', me()), []).data?.definitions ?? [];
  const others = useLoad(() => (text && may('see') ? instancesWith(text) : null), [text], { delayMs: 150 });
  const imported = useLoad(() => (/^\S+$/.test(text) && may('see') ? importedAs(text) : null), [text], {
    delayMs: 150,
  });
  // A number is also looked for among the older lines of the person's lists.
  const older = useLoad(
    () => (mayBeNumber(text) ? Promise.all(LISTS.map(it => it && itemsWith(it, text))) : null),
    [text],
    { delayMs: 400 },
  );
  const icons: IconName[] = ['inbox', 'done', 'send', 'copy'];
  const seen = new Set<string>();
  const isNew = (key: string) => !seen.has(key) && seen.add(key);
  const items = own.flatMap(({ items }, list) =>
    [...items, ...(older.data?.[list] || [])]
      .filter(it => text && hasText(it, text) && isNew(it.instance_key))
      .map(it => ({ icon: icons[list], label: titleOf(it), more: it.business_key, path: pathOf(it) })),
  );
  const found = (others.data ?? [])
    .filter(it => isNew(it.key))
    .map((it): Hit => ({
      icon: 'flow',
      label:
        it.title || untitled(definitionOf({ ...it, instance_key: it.key })?.name ?? it.definition_key, it.initiator),
      more: it.business_key ?? it.key,
      path: `/operate/instances/${it.key}`,
    }));
  for (const it of (imported.data ?? []).filter(it => isNew(it.instance_key!))) {
    const label = t(`Imported from ${it.source}`, `从${it.source}导入`);
    found.unshift({ icon: 'flow', label, more: it.id, path: `/operate/instances/${it.instance_key}` });
  }
  const acts: Hit[] = [
    ...startable.map((it): Hit => ({
      icon: 'plus',
      label: t(`Start: ${it.name ?? it.key}`, `发起${it.name ?? it.key}`),
      path: `/start/${encodeURIComponent(it.key)}`,
    })),
    {
      icon: 'people',
      label: t('Set a stand-in while I am away', '设置代理人'),
      path: `/directory/${encodeURIComponent(session.value.user)}`,
    },
    ...links(),
  ];
  return [
    ...[...items, ...found].slice(0, HITS_MAX),
    ...acts.filter(it => it.label.toLowerCase().includes(text.toLowerCase())).slice(0, HITS_MAX),
  ];
}

export function Find() {
  const [text, setText] = useState('');
  const [at, setAt] = useState(0);
  const hits = useHits(text.trim());
  const open = (hit?: Hit) => hit && (closeDialog(), go(hit.path));
  const onKeyDown = (event: KeyboardEvent) => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (event.isComposing || !(step || event.key === 'Enter')) return;
    event.preventDefault();
    if (step) setAt(Math.max(0, Math.min(hits.length - 1, at + step)));
    else open(hits[at]);
  };
  const label = t('Find and do', '查找与操作');
  return (
    <Dialog title={label} class="finder">
      <label>
        <Icon name="search" />
        <input
          role="combobox"
          aria-label={label}
          aria-expanded
          aria-controls="hits"
          aria-activedescendant={hits[at] && `hit-${at}`}
          placeholder={t('Title, number, person, page …', '标题、单号、发起人、页面…')}
          value={text}
          onInput={it => (setText(it.currentTarget.value), setAt(0))}
          onKeyDown={onKeyDown}
        />
        <kbd>Esc</kbd>
      </label>
      <ul id="hits" role="listbox" aria-label={label}>
        {hits.map((it, index) => (
          <li id={`hit-${index}`} role="option" aria-selected={index === at} onClick={() => open(it)}>
            <Icon name={it.icon} />
            <span class="cut">{it.label}</span>
            <span class="q grow cut">{it.more}</span>
            {index === at && <kbd>↵</kbd>}
          </li>
        ))}
      </ul>
      {!hits.length && <p class="q">{t(`Nothing matches “${text}”.`, `没有符合“${text}”的内容。`)}</p>}
    </Dialog>
  );
}

const Close = () => (
  <button class="btn" onClick={closeDialog}>
    {t('Close', '关闭')}
  </button>
);

export function AllKeys() {
  return (
    <Dialog title={t('Keyboard shortcuts', '全部快捷键')} class="all-keys">
      <div class="asks">
        <h2>{t('Keyboard shortcuts', '全部快捷键')}</h2>
        <dl>
          {allKeys()
            .filter(it => it[1])
            .map(([key, words]) => (
              <div>
                <dt>{words}</dt>
                <dd>
                  <kbd>{capOf(key)}</kbd>
                </dd>
              </div>
            ))}
        </dl>
        <div class="btns">
          <Close />
        </div>
      </div>
    </Dialog>
  );
}

function Setting({
  name,
  label,
  choices,
  apply,
}: {
  name: string;
  label: string;
  choices: Record<string, string>;
  apply(): void;
}) {
  const choose = (value: string) => {
    if (value) localStorage.setItem(name, value);
    else localStorage.removeItem(name);
    apply();
  };
  return (
    <Labelled label={label}>
      <select class="in" value={localStorage.getItem(name) ?? ''} onChange={it => choose(it.currentTarget.value)}>
        <option value="">{t('System', '跟随系统')}</option>
        {Object.entries(choices).map(([value, words]) => (
          <option value={value}>{words}</option>
        ))}
      </select>
    </Labelled>
  );
}

/** On a phone, the bar has room only for the pages of one's own work. */
const OtherPages = () => (
  <nav class="other-pages narrow" aria-label={t('Other pages', '其他页面')}>
    {otherLinks().map(it => (
      <a href={it.path} onClick={closeDialog}>
        <Icon name={it.icon} />
        {it.label}
      </a>
    ))}
  </nav>
);

export function Myself() {
  const { user, rights, password_kind } = session.value;
  const signOut = () =>
    send<{ location: string } | null>('/auth/sign-out', { method: 'POST' }).then(
      next => (sessionStorage.clear(), location.assign(next?.location ?? outer('/'))),
      toastProblem,
    );
  return (
    <Dialog title={nameOf(user)}>
      <div class="asks">
        <h2>{nameOf(user)}</h2>
        {!rights && <ChoosePerson />}
        <OtherPages />
        <div class="other">
          <Setting
            name="language"
            label={t('Language', '语言')}
            choices={{ en: 'English', zh: '中文' }}
            apply={() => location.reload()}
          />
          <Setting
            name="theme"
            label={t('Appearance', '外观')}
            choices={{ light: t('Light', '浅色'), dark: t('Dark', '深色') }}
            apply={applyTheme}
          />
        </div>
        <div class="btns mine">
          <a class="btn" href={`/directory/${encodeURIComponent(user)}`} onClick={closeDialog}>
            {t('Stand-in and notifications', '代理与通知')}
          </a>
          {password_kind && (
            <a class="btn" href="/password" onClick={closeDialog}>
              {t('Change password', '修改密码')}
            </a>
          )}
          {rights && (
            <button class="btn" onClick={signOut}>
              {t('Sign out', '退出登录')}
            </button>
          )}
          <Close />
        </div>
      </div>
    </Dialog>
  );
}
