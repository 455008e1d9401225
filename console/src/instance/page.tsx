// An instance for operators: where it stands, how it got there, and what can be done about it.

import { useMemo, useState } from 'preact/hooks';
import { outcomeWords } from '../api/explain';
import { definitionOf } from '../api/known';
import { may } from '../api/session';
import { Diagram, statesOf } from '../diagram/diagram';
import { isLine, partsOf } from '../diagram/model';
import { openDialog } from '../kit/dialog';
import { Icon } from '../kit/icons';
import { Note, Tabs, Waiting } from '../kit/parts';
import { useTitle } from '../route';
import { number, t } from '../words';
import { Acts, Move, openNodes, targetsOf, type Parts } from './acts';
import { Now, Then } from './aside';
import { FACTS_MAX, isByHand, momentAfter, useInstance, type Seen } from './facts';
import { Replay } from './replay';
import { FILTERS, Trace } from './trace';
import { WaitTable } from './waits';

const titleOf = ({ title, standing }: Seen) => title ?? standing.business_key ?? standing.instance_key;

function stateWords({ standing }: Seen) {
  if (standing.outcome) return outcomeWords(standing.outcome);
  if (standing.suspension) return [t('Suspended', '已挂起'), 'ga'];
  return standing.incident_count ? [t('Incident', '异常'), 'ci'] : outcomeWords();
}

function Head({ seen, parts }: { seen: Seen; parts: Parts }) {
  const { definition_key, definition_version, instance_key, business_key } = seen.standing;
  const [state, tone] = stateWords(seen);
  const name = definitionOf(seen.standing)?.name ?? definition_key;
  const about = [business_key, `v${definition_version}`, instance_key].filter(it => it && it !== titleOf(seen));
  const definition = may('see', definition_key)
    ? `/definitions/${encodeURIComponent(definition_key)}?version=${definition_version}`
    : undefined;
  return (
    <header class="top ruled">
      <a class="f nw" href={definition}>
        {name}
      </a>
      <Icon name="right" />
      <h1 class="cut">{titleOf(seen)}</h1>
      <span class={`tag ${tone}`}>{state}</span>
      <span class="f cut grow">{about.join(' · ')}</span>
      <div class="btns">
        <a class="btn bare" href={`/instances/${instance_key}`}>
          <Icon name="eye" />
          {t('As approval', '审批视图')}
        </a>
        {may('administer', definition_key) && <Acts instance={seen} parts={parts} />}
      </div>
    </header>
  );
}

function Records({ seen, at, onAt, mayMove }: { seen: Seen; at?: number; onAt(at: number): void; mayMove: boolean }) {
  const { standing, facts, variables } = seen;
  const [tab, setTab] = useState('trace');
  const [filter, setFilter] = useState('');
  const tabs = [
    { id: 'trace', label: t('Trace', '轨迹'), badge: facts.length },
    { id: 'waits', label: t('Waiting at', '当前节点'), badge: standing.current_count },
    {
      id: 'hand',
      label: t('Manual changes', '人工修改'),
      badge: useMemo(() => facts.filter(isByHand).length, [facts]),
    },
    { id: 'json', label: 'JSON' },
  ];
  const shared = { facts, at, onAt, definition: definitionOf(standing) };
  const clear = (
    <button class="btn" onClick={() => setFilter('')}>
      {t('Clear the filter', '清除筛选')}
    </button>
  );
  return (
    <>
      <Tabs tabs={tabs} at={tab} onChange={setTab}>
        {tab === 'trace' && (
          <select
            class="pill"
            aria-label={t('Which facts', '事件类型')}
            value={filter}
            onChange={it => setFilter(it.currentTarget.value)}
          >
            {Object.entries(FILTERS).map(([id, [label]]) => (
              <option value={id}>{label}</option>
            ))}
          </select>
        )}
      </Tabs>
      {facts.length >= FACTS_MAX && (
        <Note tone="ga">
          {t(`Only the first ${number(facts.length)} facts are shown.`, `只显示最早的${number(facts.length)}个事件。`)}
        </Note>
      )}
      {tab === 'trace' && (
        <Trace
          {...shared}
          fits={FILTERS[filter][1]}
          empty={{ title: t('No facts of this kind', '没有这类事件'), children: clear }}
        />
      )}
      {tab === 'waits' && <WaitTable instance={seen} mayReassign={mayMove} />}
      {tab === 'hand' && (
        <Trace {...shared} fits={isByHand} empty={{ title: t('There are no manual changes', '没有人工修改') }} />
      )}
      {tab === 'json' && (
        <pre class="mono scroll grow" tabIndex={0} role="region" aria-label="JSON">
          {JSON.stringify({ standing, variables }, null, 2)}
        </pre>
      )}
    </>
  );
}

function Shown({ seen }: { seen: Seen }) {
  const { standing, facts, graph } = seen;
  const definition = definitionOf(standing);
  /** The fact at which the replay stands; not set for now. */
  const [at, setAt] = useState<number>();
  const onAt = (to: number) => setAt(to < facts.length ? to : undefined);
  const parts = useMemo(() => partsOf(definition?.xml ?? '', standing.definition_key), [definition]);
  const sources = useMemo(
    () => new Map([...parts.values()].filter(isLine).map(it => [it.id, it.getAttribute('sourceRef')!])),
    [parts],
  );
  const moment = useMemo(() => momentAfter(facts.slice(0, at), sources), [facts, at, sources]);
  const mayMove = may('administer', standing.definition_key) && !standing.outcome && !standing.suspension;
  const onDrop = (from: string, to: string) => openDialog(<Move act="move" opened={seen} {...{ parts, from, to }} />);
  const dragging = mayMove && !at ? { from: openNodes(standing), to: targetsOf(parts), onDrop } : undefined;
  useTitle(titleOf(seen));
  return (
    <div class="instance">
      <Head seen={seen} parts={parts} />
      <div class="cols">
        <div class="course">
          <div class="drawing">
            {definition && (
              <Diagram
                xml={definition.xml}
                process={definition.key}
                states={at ? moment.states : statesOf(graph, standing)}
                steps={moment.steps}
                dragging={dragging}
              />
            )}
            {dragging && (
              <p class="f wide">
                {t('Drag an open node onto another to move it.', '把当前节点拖到另一个节点上即可移动。')}
              </p>
            )}
          </div>
          {facts.length > 0 && <Replay facts={facts} at={at ?? facts.length} onAt={onAt} />}
          <Records {...{ seen, at, onAt, mayMove }} />
        </div>
        <aside class="scroll" tabIndex={0} aria-label={t('Details', '详情')}>
          {at ? (
            <Then seen={seen} fact={facts[at - 1]} variables={moment.variables} onNow={() => setAt(undefined)} />
          ) : (
            <Now seen={seen} />
          )}
        </aside>
      </div>
    </div>
  );
}

function One({ id }: { id: string }) {
  const loaded = useInstance(id);
  return loaded.data ? <Shown seen={loaded.data} /> : <Waiting of={loaded} />;
}

/** Another instance begins with nothing of the one before. */
export const Instance = ({ id }: { id: string }) => <One key={id} id={id} />;
