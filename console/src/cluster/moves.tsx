// The dialogs that move leaders. Each says first what it will do.

import { change } from '../api/client';
import { may } from '../api/session';
import { Asking, Telling } from '../kit/asking';
import { Note } from '../kit/parts';
import { number, t } from '../words';
import {
  leaderOf,
  ledBy,
  listed,
  movesAway,
  replicaOf,
  roleOf,
  votersOf,
  type Node,
  type Partition,
  type Role,
  type Status,
} from './reading';

/** A role without a cell does not count for the majority. */
export const ROLES: Record<Role, [words: string, tone: string, cell: string]> = {
  leader: [t('Leader', '主'), 'strong', 'y'],
  inStep: [t('in step', '同步'), 'q', 'y'],
  waits: [t('has no leader', '没有主节点'), 'ga', 'y'],
  lags: [t('lagging', '落后'), 'ga', 'l'],
  catchesUp: [t('catching up', '追赶中'), 'ga', 'l'],
  away: [t('away', '缺席'), 'ci', 'n'],
  arrives: [t('being copied', '复制中'), 'q', ''],
  leaves: [t('being dropped', '移除中'), 'q', ''],
  none: [t('no replica', '无副本'), 'f', ''],
};

export function Drain({ status, node }: { status: Status; node: Node }) {
  const [id, undo] = [node.node_id, node.drained];
  const led = ledBy(status, node).map(it => it.partition);
  const mayInherit = (heir: Node) => !led.length || ledBy(status, node).some(it => votersOf(status, it).includes(heir));
  const heirs = listed(
    status.nodes.filter(it => it !== node && it.reachable && !it.drained && mayInherit(it)).map(it => it.node_id),
    'disjunction',
  );
  const act = async () => {
    await change('post', '/v1/cluster/nodes/{node_id}/drain', { node_id: id, undo });
    return undo
      ? t(`Node ${id} may lead again.`, `节点${id}可以重新担任主节点。`)
      : t(`Node ${id} leads nothing now, and can be stopped.`, `节点${id}已不再主导任何分区，可以停止。`);
  };
  if (undo) {
    return (
      <Asking
        title={t(`Let node ${id} lead again`, `让节点${id}重新担任主节点`)}
        confirm={t('End the drain', '结束排空')}
        act={act}
      >
        <p>
          {t(
            'Its partitions go back to it, one after the other. Requests go on meanwhile.',
            '它的分区会逐个交还给它，请求不受影响。',
          )}
        </p>
      </Asking>
    );
  }
  const moves = t(
    `Node ${heirs} takes over partition${led.length > 1 ? 's' : ''} ${listed(led)}. Requests go on meanwhile.`,
    `分区${listed(led)}交给节点${heirs}，请求不受影响。`,
  );
  return (
    <Asking title={t(`Drain node ${id}`, `排空节点${id}`)} confirm={t('Drain', '排空')} act={act}>
      <ul class="told">
        <li>
          {!heirs
            ? t('No other node can take its partitions.', '没有其他节点可以接管。')
            : led.length
              ? moves
              : t('It leads nothing now, so nothing moves.', '它目前没有主导任何分区，不需要移交。')}
        </li>
        <li>{t('It still votes, replicates and serves clients.', '它仍然投票、复制并为客户端服务。')}</li>
        <li>
          {t('It leads nothing until you end the drain, or it restarts.', '在结束排空或重启之前，它不再担任主节点。')}
        </li>
      </ul>
      {status.nodes.some(it => !it.reachable) && (
        <Note tone="ga">
          {t(
            'Another node is away. Bring it back before you stop this one.',
            '另有节点缺席，请先恢复它，再停止本节点。',
          )}
        </Note>
      )}
    </Asking>
  );
}

/** One replica. If it can take the partition, the dialog offers that. */
export function Replica({ status, partition, node }: { status: Status; partition: Partition; node: Node }) {
  const [id, own, leader] = [node.node_id, partition.partition, leaderOf(status, partition)];
  const [role, replica] = [roleOf(status, partition, node), replicaOf(partition, node)];
  const figure = (value?: number | null) => (value == null ? t('unknown', '未知') : number(value));
  const title = t(`Partition ${own} on node ${id}`, `节点${id}上的分区${own}`);
  const facts = (
    <dl class="facts">
      <dt>{t('Role', '角色')}</dt>
      <dd>{ROLES[role][0]}</dd>
      {role !== 'none' && (
        <>
          <dt>{t('Applied', '已应用')}</dt>
          <dd>{figure(replica?.applied_index)}</dd>
          <dt>{t('Behind', '落后')}</dt>
          <dd>{figure(replica?.lag_entries)}</dd>
        </>
      )}
      <dt>{t('On nodes', '所在节点')}</dt>
      <dd>{listed(partition.replicas.map(it => it.node_id))}</dd>
      {partition.moves_to.length > 0 && (
        <>
          <dt>{t('Moves to', '迁往节点')}</dt>
          <dd>{listed(partition.moves_to)}</dd>
        </>
      )}
      <dt>{t('Term', '任期')}</dt>
      <dd>{partition.term}</dd>
    </dl>
  );
  if (role !== 'inStep' || movesAway(partition, node) || node.drained || !may('operate'))
    return <Telling title={title}>{facts}</Telling>;
  const act = async () => {
    await change('post', '/v1/cluster/partitions/{partition}/transfer', { partition: own, to: id });
    return t(`Node ${id} leads partition ${own} now.`, `节点${id}已接管分区${own}。`);
  };
  return (
    <Asking title={title} confirm={t(`Hand over to node ${id}`, `移交给节点${id}`)} act={act}>
      {facts}
      <Note>
        {t(
          `If you hand it over, node ${id} leads this partition instead of node ${leader}. Requests go on meanwhile. After ten minutes the cluster may move it back.`,
          `移交后由节点${id}代替节点${leader}主导该分区，请求不受影响。10分钟后集群可能把它移回。`,
        )}
      </Note>
    </Asking>
  );
}
