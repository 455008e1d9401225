// Reads the status of the cluster: what works, what must not happen now, and what has changed.

import type { Schema } from '../api/client';
import { clock, count, t } from '../words';

export type Status = Schema['GetStatusReply'];
export type Node = Schema['NodeStatus'];
export type Partition = Schema['PartitionStatus'];
export type Role = 'leader' | 'inStep' | 'waits' | 'lags' | 'catchesUp' | 'away';

/** The server counts a replica as in step up to this lag. */
const LAG_ENTRIES_MAX = 100;

export const majority = (status: Status) => Math.floor(status.nodes.length / 2) + 1;
export const replicaOf = (partition: Partition, node: Node) =>
  partition.replicas.find(it => it.node_id === node.node_id);
export const nodeName = (id: number) => t(`Node ${id}`, `节点${id}`);

/** "1, 2 or 3". */
export function listed(ids: number[], type: 'conjunction' | 'disjunction' = 'conjunction') {
  return new Intl.ListFormat(t('en-GB', 'zh-CN'), { type }).format(ids.map(String));
}

/** A node remembers a leader that is gone, and a leader without a majority decides nothing. */
export function leaderOf(status: Status, { leader }: Partition) {
  const answering = status.nodes.filter(it => it.reachable);
  return answering.length >= majority(status) && answering.some(it => it.node_id === leader) ? leader : null;
}

export const ledBy = (status: Status, node: Node) =>
  status.partitions.filter(it => leaderOf(status, it) === node.node_id);

export function roleOf(status: Status, partition: Partition, node: Node): Role {
  const replica = replicaOf(partition, node);
  if (!node.reachable) return 'away';
  if (leaderOf(status, partition) === node.node_id) return 'leader';
  if (!replica?.voter) return 'catchesUp';
  if (leaderOf(status, partition) === null) return 'waits';
  return (replica.lag_entries ?? 0) > LAG_ENTRIES_MAX ? 'lags' : 'inStep';
}

export const votes = (status: Status, node: Node) =>
  node.reachable && status.partitions.every(it => replicaOf(it, node)?.voter);

export function diskUsed({ disk_bytes: all, disk_free_bytes: free }: Node) {
  return all && free !== null ? Math.round(100 - (100 * free) / all) : null;
}

function absence({ node_id: id, heard_at: at }: Node) {
  return at
    ? t(`Node ${id} has not answered since ${clock(at)}. `, `节点${id}自${clock(at)}起没有应答。`)
    : t(`Node ${id} does not answer. `, `节点${id}没有应答。`);
}

/** What works, and what follows from it. */
export function verdict(status: Status): [sentence: string, more: string] {
  const { nodes, partitions } = status;
  const [voters, needed] = [nodes.filter(it => votes(status, it)).map(it => it.node_id), majority(status)];
  const others = nodes.filter(it => !voters.includes(it.node_id));
  const facts = others
    .map(it =>
      it.reachable
        ? t(`Node ${it.node_id} catches up and does not vote yet. `, `节点${it.node_id}正在追赶，还不能投票。`)
        : absence(it),
    )
    .join('');
  const unled = partitions.filter(it => leaderOf(status, it) === null).length;
  const spare = voters.length - needed;
  if (unled && spare < 0) {
    return [
      t('Nothing can be written', '现在无法写入'),
      facts +
        t(
          `It takes ${needed} of the ${nodes.length} nodes. Nothing that was acknowledged is lost while their disks are whole.`,
          `${nodes.length}个节点中需要${needed}个。只要磁盘完好，已确认的内容不会丢失。`,
        ),
    ];
  }
  if (unled) {
    const sentence = t(`${count(unled, 'partition has', 'partitions have')} no leader`, `${unled}个分区没有主节点`);
    return [
      sentence,
      facts +
        t('Their instances wait for an election, which takes about a second.', '其中的实例要等待选举，通常约1秒。'),
    ];
  }
  if (nodes.length === 1) {
    return [
      t('Everything works, on a single node', '一切正常，但只有一个节点'),
      t(
        'If it stops, nothing works until it is back. A cluster of three goes on with one node lost.',
        '它一旦停止，服务就会中断。三个节点的集群可以少一个节点。',
      ),
    ];
  }
  if (spare > 0)
    return [
      t('Everything works', '一切正常'),
      facts +
        t(
          `Any ${spare === 1 ? 'one node' : `${spare} nodes`} may fail or restart.`,
          `任意${spare}个节点故障或重启都不影响服务。`,
        ),
    ];
  const any = listed(voters, 'disjunction');
  const sentence = others.length
    ? t('Everything works, but no other node may fail', '所有分区正常服务，但不能再少一个节点')
    : t('Everything works, but no node may fail', '所有分区正常服务，但不能少任何节点');
  return [
    sentence,
    facts + t(`If node ${any} restarts now, nothing can be written.`, `节点${any}现在重启，写入就会中断。`),
  ];
}

export interface Change {
  at: number;
  words: string;
  isBad?: boolean;
}

/** What differs between two looks, newest first. */
export function changes(before: Status, now: Status): Change[] {
  const found: Change[] = [];
  const say = (words: string, isBad?: boolean) => found.unshift({ at: Date.now(), words, isBad });
  for (const node of now.nodes) {
    const [id, old] = [node.node_id, before.nodes.find(it => it.node_id === node.node_id)];
    if (!old) continue;
    if (old.reachable && !node.reachable) say(t(`Node ${id} does not answer`, `节点${id}没有应答`), true);
    if (!old.reachable && node.reachable) say(t(`Node ${id} answers again`, `节点${id}恢复应答`));
    if (old.version && node.version && old.version !== node.version)
      say(t(`Node ${id} runs version ${node.version}`, `节点${id}的版本变为${node.version}`));
    if (old.drained !== node.drained && node.reachable)
      say(
        node.drained
          ? t(`Node ${id} is drained`, `节点${id}已排空`)
          : t(`Node ${id} may lead again`, `节点${id}可以重新担任主节点`),
      );
  }
  const moved = now.partitions.filter(
    (it, at) => before.partitions[at] && leaderOf(now, it) !== leaderOf(before, before.partitions[at]),
  );
  for (const leader of new Set(moved.map(it => leaderOf(now, it)))) {
    const numbers = moved.filter(it => leaderOf(now, it) === leader).map(it => it.partition);
    const which = t(`partition${numbers.length > 1 ? 's' : ''} ${listed(numbers)}`, `分区${listed(numbers)}`);
    say(
      leader === null
        ? t(`Nobody leads ${which}`, `${which}没有主节点`)
        : t(`Node ${leader} leads ${which}`, `节点${leader}接管${which}`),
      leader === null,
    );
  }
  return found;
}
