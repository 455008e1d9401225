// Partitions by nodes: who holds them, who leads, how far each replica is, and who is away.

import { useRef, useState } from 'preact/hooks';
import { may } from '../api/session';
import { openDialog } from '../kit/dialog';
import { useKeys, type Key } from '../kit/keys';
import { Quorum } from '../kit/parts';
import { count, duration, number, since, t } from '../words';
import { Drain, Replica, ROLES } from './moves';
import {
  diskUsed,
  holds,
  isSpread,
  ledBy,
  movesAway,
  neededIn,
  nodeName,
  replicaOf,
  roleOf,
  type Node,
  type Partition,
  type Status,
} from './reading';

export function Grid({ status, isStale }: { status: Status; isStale: boolean }) {
  const { nodes, partitions } = status;
  const body = useRef<HTMLTableSectionElement>(null);
  // Tab stops at one cell only, and the arrows go from there.
  const [at, setAt] = useState(0);
  const move = (step: number) => () => {
    const cells = [...body.current!.querySelectorAll('button')];
    const from = cells.findIndex(it => it === document.activeElement);
    cells[from < 0 ? at : from + step]?.focus();
  };
  const steps = { ArrowLeft: -1, ArrowRight: 1, ArrowUp: -nodes.length, ArrowDown: nodes.length };
  useKeys(Object.entries(steps).map(([key, step]): Key => [key, t('another replica', '切换副本'), move(step)]));
  const row = (partition: Partition, index: number) => {
    const cells = nodes
      .map(it => ROLES[roleOf(status, partition, it)][2])
      .sort()
      .reverse()
      .join('');
    const inStep = cells.replace(/[^y]/g, '').length;
    return (
      <tr>
        <th scope="row">{partition.partition}</th>
        <td>
          <Quorum
            cells={cells}
            enough={neededIn(partition)}
            label={t(`${inStep} of ${cells.length} in step`, `${cells.length}个副本中${inStep}个同步`)}
          />
          <span class="f" title={t('Term', '任期')}>
            t{partition.term}
          </span>
        </td>
        {nodes.map((node, column) => {
          const [role, place] = [roleOf(status, partition, node), index * nodes.length + column];
          return (
            <td class={`cell ${role}`}>
              <button
                tabIndex={place === at ? 0 : -1}
                aria-label={role === 'none' ? ROLES.none[0] : undefined}
                onFocus={() => setAt(place)}
                onClick={() => openDialog(<Replica status={status} partition={partition} node={node} />)}
              >
                <span class={ROLES[role][1]}>{role === 'none' ? '–' : ROLES[role][0]}</span>{' '}
                <span class="f">{progress(status, partition, node)}</span>
              </button>
            </td>
          );
        })}
      </tr>
    );
  };
  return (
    <table
      class={isStale ? 'stale' : ''}
      style={{ minWidth: `${220 + nodes.length * 170}px`, maxWidth: `${220 + nodes.length * 480}px` }}
    >
      <thead>
        <tr>
          <th>{t('Partition', '分区')}</th>
          <th>{t('Replicas', '副本')}</th>
          {nodes.map(it => (
            <Head status={status} node={it} isStale={isStale} />
          ))}
        </tr>
      </thead>
      <tbody ref={body}>{partitions.map(row)}</tbody>
    </table>
  );
}

function progress(status: Status, partition: Partition, node: Node) {
  if (!holds(status, partition, node)) return '';
  if (movesAway(partition, node) && replicaOf(partition, node)?.voter) return t('moves away', '即将迁出');
  const { applied_index: index, lag_entries: lag } = replicaOf(partition, node) ?? {};
  const isBehind = !['leader', 'inStep'].includes(roleOf(status, partition, node));
  if (isBehind && lag) return t(`${number(lag)} behind`, `落后${number(lag)}`);
  return index == null ? t('unknown', '未知') : number(index);
}

function Head({ status, node, isStale }: { status: Status; node: Node; isStale: boolean }) {
  const [led, used] = [ledBy(status, node).length, node.reachable ? diskUsed(node) : null];
  const free = `${((node.disk_free_bytes ?? 0) / 2 ** 30).toFixed(1)} GiB`;
  const running = node.reachable && node.started_at && duration(Math.max(0, since(node.started_at)));
  const held = status.partitions.filter(it => replicaOf(it, node)).length;
  const mayDrain = may('operate') && node.reachable && status.nodes.length > 1 && !isStale;
  return (
    <th class="node" scope="col">
      <div class="btns">
        <i class={`dot ${node.reachable ? 'ma' : 'ci'}`} />
        <b class="grow">{nodeName(node.node_id)}</b>
        {mayDrain && (
          <button class="btn sm" onClick={() => openDialog(<Drain status={status} node={node} />)}>
            {node.drained ? t('End the drain…', '结束排空…') : t('Drain…', '排空…')}
          </button>
        )}
      </div>
      <p class={node.reachable ? 'q' : 'ci'}>
        {node.reachable ? t(`leads ${count(led, 'partition')}`, `主导${led}个分区`) : t('does not answer', '没有应答')}{' '}
        {node.drained && <span class="tag ga">{t('drained', '已排空')}</span>}
      </p>
      {(isSpread(status) || node.zone) && (
        <p class="q cut">
          {t(`holds ${held}`, `存有${held}个`)}
          {node.zone && t(` · zone ${node.zone}`, ` · 可用区${node.zone}`)}
        </p>
      )}
      <p class="mono cut">{node.peer_addr}</p>
      <small class="cut">
        {node.version ?? t('version unknown', '版本未知')}
        {running && t(` · up for ${running}`, ` · 已运行${running}`)}
      </small>
      <div class="disk">
        <i style={{ width: `${used ?? 0}%` }} />
      </div>
      <small class="cut">
        {used === null
          ? t('disk unknown', '磁盘未知')
          : t(`${used}% of disk used, ${free} free`, `磁盘已用${used}%，剩余${free}`)}
      </small>
    </th>
  );
}
