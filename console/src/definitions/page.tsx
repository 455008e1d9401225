// What is deployed, with its versions. Files that are dropped here are checked, and then deployed.

import { useRef, useState } from 'preact/hooks';
import { may } from '../api/session';
import { toast, toastProblem } from '../kit/dialog';
import { download } from '../kit/download';
import { Icon } from '../kit/icons';
import { Empty, Search, Waiting } from '../kit/parts';
import { Rows } from '../kit/rows';
import { parameter, setParameters, useTitle } from '../route';
import { number, t } from '../words';
import { Compare } from './compare';
import { Draft, read, type Dropped } from './draft';
import { useLoadPins } from './load';
import { Picture } from './picture';
import { isSame, pathOf, useCounts, useFile, useShelf, type Deployed } from './shelf';
import { OffTag, SwitchButton } from './switch';
import { Versions, versionWords } from './versions';

const ROW_HEIGHT = 58;
/** The server takes no more in one deployment. */
const FILES_BYTES_MAX = 4 << 20;

function Entry({ of, isOn, onOpen }: { of: Deployed; isOn: boolean; onOpen(): void }) {
  const counts = useCounts(of, isOn);
  const running = counts?.versions.reduce((sum, it) => sum + it.running, 0);
  return (
    <a class="entry" href={pathOf(of)} aria-current={isOn} onClick={onOpen}>
      <span class="cut">{of.name ?? of.key}</span>
      {of.isDecision ? (
        <small>{t('Decision', '决策')}</small>
      ) : (
        <span title={t('Running instances', '运行中的实例')}>
          {running ? number(running) + (counts!.capped ? '+' : '') : ''}
        </span>
      )}
      <small class="cut">{of.key}</small>
      <small>{of.switched_off ? t('Off', '已停用') : `v${of.version}`}</small>
    </a>
  );
}

function Shown({ of }: { of: Deployed }) {
  const version = +parameter('version') || of.version;
  const against = +parameter('against') || undefined;
  const [file, other] = [useFile(of, version), useFile(of, against)];
  const counts = useLoadPins(of, version);
  const show = (it: number) => setParameters({ version: String(it), against: '' });
  const compare = (it: number) =>
    it !== version && (
      <button class="btn bare sm" onClick={() => setParameters({ against: it === against ? '' : String(it) })}>
        {it === against
          ? t('Stop comparing', '结束对比')
          : t(`Compare with version ${version}`, `与第${version}版对比`)}
      </button>
    );
  const picture = () => {
    if (!file.data || (against && !other.data)) return <Waiting of={file.data ? other : file} />;
    if (!against) return <Picture xml={file.data} of={of} counts={counts} />;
    const sides = [
      { label: versionWords(against), xml: other.data! },
      { label: versionWords(version), xml: file.data },
    ];
    if (against > version) sides.reverse();
    return <Compare of={of} before={sides[0]} after={sides[1]} />;
  };
  return (
    <>
      <div class="verdict">
        <h2 class="cut">{of.name ?? of.key}</h2>
        <OffTag of={of} />
        <span class="q grow cut">{versionWords(version)}</span>
        {!of.isDecision && may('deploy', of.key) && (
          <a class="btn bare sm" href={`/designer/${encodeURIComponent(of.key)}/flow`}>
            <Icon name="pen" />
            {t('Edit', '编辑')}
          </a>
        )}
        {!of.isDecision && may('see', of.key) && (
          <a class="btn bare sm" href={`/reports/${encodeURIComponent(of.key)}`}>
            <Icon name="chart" />
            {t('Report', '报表')}
          </a>
        )}
        {!of.isDecision && <SwitchButton of={of} class="btn bare sm" />}
        <button
          class="btn sm"
          disabled={!file.data}
          onClick={() => download(`${of.key}-v${version}.${of.isDecision ? 'dmn' : 'bpmn'}`, file.data!)}
        >
          <Icon name="drop" />
          {t('Download', '下载')}
        </button>
      </div>
      {picture()}
      <Versions of={of} shown={version} onShow={show} compare={compare} />
    </>
  );
}

/** The files that were dropped or chosen last. `round` tells them from those before. */
function useDrop() {
  const [draft, setDraft] = useState<{ files: Dropped[]; round: number }>();
  const [isOver, setOver] = useState(false);
  const field = useRef<HTMLInputElement>(null);
  const take = async (files: File[]) => {
    if (files.reduce((sum, it) => sum + it.size, 0) > FILES_BYTES_MAX) {
      return void toast({ words: t('One deployment takes at most 4 MiB.', '一次最多部署4MiB。'), isBad: true });
    }
    if (files.length)
      await Promise.all(files.map(read)).then(it => setDraft({ files: it, round: performance.now() }), toastProblem);
  };
  const onChange = () => {
    take([...field.current!.files!]);
    // The same file is chosen again once it is mended.
    field.current!.value = '';
  };
  const handlers = {
    onDragOver: (event: DragEvent) => (event.preventDefault(), setOver(event.dataTransfer!.types.includes('Files'))),
    onDragLeave: () => setOver(false),
    onDrop: (event: DragEvent) => (event.preventDefault(), setOver(false), take([...event.dataTransfer!.files])),
  };
  const input = (
    <input ref={field} type="file" accept=".bpmn,.dmn,.form,.xml,.zip" multiple hidden onChange={onChange} />
  );
  return { draft, isOver, handlers, input, choose: () => field.current!.click(), close: () => setDraft(undefined) };
}

export function Definitions({ id }: { id: string }) {
  const loaded = useShelf();
  const drop = useDrop();
  const [typed, setTyped] = useState('');
  const shelf = loaded.data ?? [];
  const mayDeploy = may('deploy');
  const title = t('Definitions', '流程定义');
  const found = shelf.filter(it => `${it.name ?? ''} ${it.key}`.toLowerCase().includes(typed.trim().toLowerCase()));
  const named = drop.draft
    ? { key: '', ...drop.draft.files[0] }
    : { key: id, isDecision: parameter('kind') === 'decision' };
  const chosen = id || drop.draft ? shelf.find(it => isSame(it, named)) : shelf.at(0);
  useTitle(title);
  const zone = mayDeploy && (
    <button class="zone" onClick={drop.choose}>
      <Icon name="drop" />
      {t(
        'Drop BPMN or DMN files here. They are checked before anything is deployed.',
        '把BPMN或DMN文件拖到这里，先检查再部署。',
      )}
    </button>
  );
  const middle = () => {
    if (drop.draft) return <Draft key={drop.draft.round} files={drop.draft.files} shelf={shelf} onClose={drop.close} />;
    if (!loaded.data) return <Waiting of={loaded} />;
    if (chosen) return <Shown key={pathOf(chosen)} of={chosen} />;
    if (shelf.length) return <Empty title={t(`Nothing is deployed as “${id}”`, `没有部署过“${id}”`)} />;
    return zone || <Empty title={t('Nothing is deployed yet', '还没有部署任何流程')} />;
  };
  return (
    <div class={`definitions ${drop.isOver ? 'over' : ''}`} {...(mayDeploy ? drop.handlers : {})}>
      <header class="top ruled">
        <h1 class="nw">{title}</h1>
        <span class="f grow">{shelf.length || ''}</span>
        <Search value={typed} onInput={setTyped} label={t('Name or key', '名称或标识')} />
        {mayDeploy && (
          <button class="btn" onClick={drop.choose}>
            <Icon name="plus" />
            {t('Deploy …', '部署…')}
          </button>
        )}
        {mayDeploy && drop.input}
      </header>
      <div class="cols">
        {shelf.length > 0 && (
          <div class="shelf">
            {!found.length && <Empty title={t('No matches', '没有找到')} />}
            <Rows
              rows={found}
              heightOf={() => ROW_HEIGHT}
              at={chosen && found.indexOf(chosen)}
              label={title}
              draw={it => <Entry key={pathOf(it)} of={it} isOn={it === chosen} onOpen={drop.close} />}
            />
            {zone}
          </div>
        )}
        <div class="middle">{middle()}</div>
      </div>
    </div>
  );
}
