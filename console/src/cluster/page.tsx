// The cluster: one sentence that says what works, its partitions and nodes, and what to do next.

import { useRef } from 'preact/hooks';
import { send } from '../api/client';
import { useLoad } from '../api/live';
import { OWN_CHANGES } from '../kit/asking';
import { openDialog } from '../kit/dialog';
import { Note, Quorum, Waiting } from '../kit/parts';
import { useTitle } from '../route';
import { clockWithSeconds, count, joined, t } from '../words';
import { adviceFor, BACKUP, Steps, UPGRADE, type Advice } from './advice';
import { Grid } from './grid';
import { changes, placement, spare, underWay, verdict, votes, type Change, type Status } from './reading';

const LOOK_MS = 1000;
/** A node that hangs must not look healthy for long. */
const ANSWER_MS_MAX = 5000;
const CHANGES_MAX = 50;

interface Picture {
  status: Status;
  at: number;
  seen: Change[];
}

const button = (it: Advice, kind = 'btn') => (
  <button class={kind} onClick={() => openDialog(<Steps {...it} />)}>
    {it.title}
  </button>
);

export function Cluster() {
  const last = useRef<Picture>(undefined);
  const look = async () => {
    const status = await send<Status>('/v1/cluster/status', { signal: AbortSignal.timeout(ANSWER_MS_MAX) });
    const seen = last.current ? [...changes(last.current.status, status), ...last.current.seen] : [];
    return (last.current = { status, at: Date.now(), seen: seen.slice(0, CHANGES_MAX) });
  };
  const loaded = useLoad(look, [], { ...OWN_CHANGES, everyMs: LOOK_MS });
  const status = loaded.data?.status;
  useTitle(t('Cluster', '集群'));
  return (
    <div class="cluster">
      <header class="top ruled">
        <h1>{t('Cluster', '集群')}</h1>
        <span class="f grow cut">
          {status &&
            t(
              `${count(status.nodes.length, 'node')} · ${placement(status)} · ${status.version} · as node ${status.node_id} sees it`,
              `${status.nodes.length}个节点 · ${placement(status)} · ${status.version} · 来自节点${status.node_id}`,
            )}
        </span>
        {[UPGRADE, BACKUP].map(it => button(it, 'btn wide'))}
      </header>
      {loaded.data ? <Shown {...loaded.data} isStale={Boolean(loaded.problem)} /> : <Waiting of={loaded} />}
    </div>
  );
}

/** The browser knows one address only, so it can't tell how the other nodes are. */
function silence({ node_id: id, nodes }: Status, at: number) {
  const others = joined(nodes.filter(it => it.node_id !== id).map(it => it.peer_addr));
  const picture = t(
    `This is the last known state, from ${clockWithSeconds(at)}. It came from node ${id} at ${location.host}. `,
    `这是${clockWithSeconds(at)}的最后画面，来自${location.host}上的节点${id}。`,
  );
  const hint = t(
    `The others may still work: open the console on their machines. Their peer addresses are ${others}.`,
    `其他节点可能仍在服务，请在它们的机器上打开控制台。它们的节点间地址是${others}。`,
  );
  return [t('No answer from the cluster', '集群没有应答'), picture + (others && hint)];
}

function Shown({ status, at, seen, isStale }: Picture & { isStale: boolean }) {
  const [sentence, more] = isStale ? silence(status, at) : verdict(status);
  const advice = isStale ? [] : adviceFor(status);
  const cells = status.nodes
    .map(it => (isStale ? '-' : votes(status, it) ? 'y' : it.reachable ? 'l' : 'n'))
    .sort()
    .reverse()
    .join('');
  const voting = status.nodes.filter(it => votes(status, it)).length;
  const moves = isStale ? '' : underWay(status);
  return (
    <div class="scroll grow">
      <div class="verdict">
        <Quorum
          big
          cells={cells}
          enough={voting - spare(status)}
          label={
            isStale
              ? sentence
              : t(`${voting} of ${cells.length} nodes vote`, `${cells.length}个节点中${voting}个参与投票`)
          }
        />
        <div class="grow" role="status">
          <h2>{sentence}</h2>
          <p class="q">{more}</p>
        </div>
        {advice.filter(it => !it.sign).map(it => button(it))}
        {moves && <Note>{moves}</Note>}
        {advice
          .filter(it => it.sign)
          .map(it => (
            <Note tone="ga" icon="alert">
              <div class="btns">
                <span class="grow">{it.sign}</span>
                {button(it, 'btn sm')}
              </div>
            </Note>
          ))}
      </div>
      <div class="replicas">
        <Grid status={status} isStale={isStale} />
      </div>
      <div class="log" role="log" aria-label={t('Changes', '变化')}>
        {seen.map(it => (
          <p key={it}>
            <time class="f">{clockWithSeconds(it.at)}</time>
            <span class={it.isBad ? 'ci' : ''}>{it.words}</span>
          </p>
        ))}
        {!seen.length && (
          <p class="f">{t('Nothing has changed since this page was opened.', '打开本页以来没有变化。')}</p>
        )}
      </div>
    </div>
  );
}
