// A new process: the templates, each with its form and with the people of this company.

import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { groupName } from '../../api/groups';
import { directory, nameOf, type Directory } from '../../api/known';
import { openDialog, toastProblem } from '../../kit/dialog';
import { Icon } from '../../kit/icons';
import { useKeys } from '../../kit/keys';
import { parameter, setParameters, useTitle } from '../../route';
import { isChinese, joined, t } from '../../words';
import { Board, Outline } from '../board';
import { read, type Process, type Rule } from '../file/cards';
import { changeAll, tidy } from '../file/edit';
import { fieldsOf, isOn } from '../form/fields';
import { KINDS } from '../form/guess';
import { List, Word, type Option } from '../sentence';
import { belongings, headcount, people } from '../settings/names';
import { inLanguage, TEMPLATES } from '../templates/all';
import { begin, freeKey, FromCopy, fromFiles, FromNothing } from './begin';

const NAMES = Object.keys(TEMPLATES);
const NAMES_SHOWN_MAX = 2;

/** Who takes the place of a group of the template, such as `users:ann` or `groups:legal`. */
type Cast = Record<string, string>;

const withChildren = (rules: Rule[]): Rule[] => rules.flatMap(it => [it, ...withChildren(it.children)]);

const groupsOf = (process: Process) =>
  [...process.cards.values()].flatMap(card => withChildren(card.rules).flatMap(it => it.attributes.groups ?? []));

const withCast = (process: Process, cast: Cast) =>
  changeAll(process, copy => {
    for (const { attributes } of withChildren(copy.rules).filter(it => cast[it.attributes.groups])) {
      const [kind, id] = cast[attributes.groups].split(/:(.*)/);
      delete attributes.groups;
      attributes[kind] = id;
    }
  });

/** A staff list calls its groups as people do. Such a group stands for the template's, if that has no members. */
function namesakes(groups: string[], known?: Directory): Cast {
  const filled = new Set([...(known?.people.values() ?? [])].flatMap(it => (it.disabled ? [] : it.groups)));
  const replaced = groups.filter(it => !filled.has(it) && filled.has(groupName(it)));
  return Object.fromEntries(replaced.map(it => [it, `groups:${groupName(it)}`]));
}

const isProcess = (name: string) => name.endsWith('.bpmn');

const filesOf = (template: string, inChinese: boolean, cast: Cast) =>
  Object.entries(TEMPLATES[template]).map(([name, text]) => {
    const xml = inLanguage(text, inChinese);
    return { name, xml: isProcess(name) ? withCast(read(xml), cast) : xml };
  });

async function use(template: string, inChinese: boolean, cast: Cast) {
  const files = filesOf(template, inChinese, cast);
  const own = read(files[0].xml).id;
  const key = await freeKey(own);
  const made = files.map(({ name, xml }) => {
    const renamed = xml.replaceAll(`"${own}`, `"${key}`);
    return { name: key + name, xml: isProcess(name) ? tidy(read(renamed)) : renamed };
  });
  await begin(key, made);
}

function Role({ group, cast, setCast }: { group: string; cast: Cast; setCast(cast: Cast): void }) {
  const known = directory(true);
  const chosen = cast[group] ?? `groups:${group}`;
  const [kind, id] = chosen.split(/:(.*)/);
  const members =
    kind === 'users'
      ? [id]
      : [...(known?.people.values() ?? [])].filter(it => !it.disabled && it.groups.includes(id)).map(it => it.id);
  const words = members.length > NAMES_SHOWN_MAX ? headcount(members.length) : joined(members.map(nameOf));
  const as = (kind: string, options: Option[]) => options.map(([id, ...rest]): Option => [`${kind}:${id}`, ...rest]);
  const options = () => [...as('groups', belongings('groups')), ...as('users', people())];
  return (
    <li class="voice">
      <span>{groupName(group)}</span>
      <span>
        <Word label={groupName(group)} words={words || t('nobody yet', '还没有人')} isMissing={known && !words}>
          {close => (
            <List
              label={groupName(group)}
              options={options}
              chosen={[chosen]}
              onPick={it => (close(), setCast({ ...cast, [group]: it }))}
            />
          )}
        </Word>
      </span>
    </li>
  );
}

function Others() {
  const field = useRef<HTMLInputElement>(null);
  const take = () => {
    const files = [...field.current!.files!];
    field.current!.value = '';
    if (files.length) fromFiles(files);
  };
  return (
    <div class="others">
      <button class="btn" onClick={() => openDialog(<FromNothing />)}>
        <Icon name="plus" />
        {t('Start from scratch', '从空白开始')}
      </button>
      <button class="btn" onClick={() => openDialog(<FromCopy />)}>
        <Icon name="copy" />
        {t('Copy a process', '复制现有流程')}
      </button>
      <button class="btn" onClick={() => field.current!.click()}>
        <Icon name="drop" />
        {t('Open a BPMN file', '打开 BPMN 文件')}
      </button>
      <input ref={field} type="file" accept=".bpmn,.dmn,.xml" multiple hidden onChange={take} />
    </div>
  );
}

function Fields({ of }: { of: Process }) {
  return (
    <div class="set">
      <h3>{t('Form', '表单')}</h3>
      <ul>
        {fieldsOf(of).map(it => (
          <li class="voice">
            <span>
              {it.label} {isOn(it, 'required') && <small class="az">{t('required', '必填')}</small>}
            </span>
            <span class="q nw">{KINDS[it.type]}</span>
          </li>
        ))}
      </ul>
    </div>
  );
}

function Shelf({ at, inChinese }: { at: string; inChinese: boolean }) {
  const all = useMemo(() => NAMES.map(it => read(inLanguage(TEMPLATES[it]['.bpmn'], inChinese))), [inChinese]);
  const list = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => list.current!.querySelector('[aria-pressed=true]')!.scrollIntoView({ block: 'nearest' }), [at]);
  return (
    <div class="shelf">
      <div class="scroll" ref={list}>
        {all.map((it, index) => (
          <button aria-pressed={NAMES[index] === at} onClick={() => setParameters({ template: NAMES[index] })}>
            <Outline process={it} />
            <span>
              <b>{it.name}</b>
              <span class="q">{it.documentation}</span>
            </span>
          </button>
        ))}
      </div>
      <Others />
    </div>
  );
}

export function Templates() {
  const at = NAMES.find(it => it === parameter('template')) ?? NAMES[0];
  const [inChinese, setChinese] = useState(isChinese);
  const [chosen, setCast] = useState<Cast>({});
  const [isBusy, setBusy] = useState(false);

  const groups = useMemo(
    () => [
      ...new Set(
        filesOf(at, false, {})
          .filter(it => isProcess(it.name))
          .flatMap(it => groupsOf(read(it.xml))),
      ),
    ],
    [at],
  );
  const known = directory(true);
  const cast = useMemo(() => ({ ...namesakes(groups, known), ...chosen }), [groups, known, chosen]);
  const shown = useMemo(() => read(filesOf(at, inChinese, cast)[0].xml), [at, inChinese, cast]);
  const take = () => {
    if (isBusy) return;
    setBusy(true);
    use(at, inChinese, cast).catch(error => (setBusy(false), toastProblem(error)));
  };
  const step = (by: number) => () => {
    (document.activeElement as HTMLElement).blur();
    setParameters({ template: NAMES[NAMES.indexOf(at) + by] ?? at });
  };
  useTitle(t('New process', '新建流程'));
  useKeys([
    ['ArrowDown', t('next template', '下一个模板'), step(1)],
    ['ArrowUp', t('previous template', '上一个模板'), step(-1)],
    ['Enter', t('use this template', '使用这个模板'), take],
  ]);
  return (
    <div class="designer templates">
      <header class="top ruled">
        <h1 class="grow">{t('New process', '新建流程')}</h1>
        <div class="seg" role="group" aria-label={t('Language of the template', '模板的语言')}>
          <button aria-pressed={inChinese} onClick={() => setChinese(true)}>
            中文
          </button>
          <button aria-pressed={!inChinese} onClick={() => setChinese(false)}>
            English
          </button>
        </div>
      </header>
      <div class="cols">
        <Shelf at={at} inChinese={inChinese} />
        <div class="hold">
          <Board key={at} process={shown} />
        </div>
        <aside class="pane">
          <div class="scroll">
            <Fields of={shown} />
            <div class="set">
              <h3>{t('Who fills these roles', '由谁担任')}</h3>
              <ul>
                {groups.map(it => (
                  <Role group={it} cast={cast} setCast={setCast} />
                ))}
              </ul>
            </div>
          </div>
          <div class="foot">
            <button class="btn go grow" disabled={isBusy} onClick={take}>
              {t('Use this template', '使用这个模板')} <kbd>↵</kbd>
            </button>
          </div>
        </aside>
      </div>
    </div>
  );
}
