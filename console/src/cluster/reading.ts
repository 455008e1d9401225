// Reads the status of the cluster: what works, what must not happen now, and what has changed.

import type { Schema } from '../api/client';
import { clock, count, t } from '../words';

export type Status = Schema['GetStatusReply'];
export type Node = Schema['NodeStatus'];
export type Partition = Schema['PartitionStatus'];
export type Role = 'leader' | 'inStep' | 'waits' | 'lags' | 'catchesUp' | 'away' | 'arrives' | 'leaves' | 'none';

/** The server counts a replica as in step up to this lag. */
const LAG_ENTRIES_MAX = 100;

export const majority = (voters: number) => Math.floor(voters / 2) + 1;
export const neededIn = (partition: Partition) => majority(partition.replicas.filter(it => it.voter).length);
/** True if there are more nodes than a partition needs. */
export const isSpread = ({ replicas, nodes }: Status) => (replicas ?? nodes.length) < nodes.length;
export const replicaOf = (partition: Partition, node: Node) =>
  partition.replicas.find(it => it.node_id === node.node_id);
export const nodeName = (id: number) => t(`Node ${id}`, `节点${id}`);

/** "1, 2 or 3". */
export function listed(ids: number[], type: 'conjunction' | 'disjunction' = 'conjunction') {
  return new Intl.ListFormat(t('en-GB', 'zh-CN'), { type }).format(ids.map(String));
}

export const partitionsNamed = (numbers: number[]) =>
  t(`partition${numbers.length > 1 ? 's' : ''} ${listed(numbers)}`, `分区${listed(numbers)}`);

/** True if the node has a replica, or is meant to get one. */
export function holds(status: Status, partition: Partition, node: Node) {
  const isEverywhere = partition.partition === 0 || !(isSpread(status) || status.moving);
  return isEverywhere || Boolean(replicaOf(partition, node)) || partition.moves_to.includes(node.node_id);
}

export const movesAway = ({ moves_to: to }: Partition, node: Node) => to.length > 0 && !to.includes(node.node_id);

/** The nodes that answer and have a vote in this partition. */
export const votersOf = (status: Status, partition: Partition) =>
  status.nodes.filter(it => it.reachable && replicaOf(partition, it)?.voter);

/** How many more of its nodes a partition can lose; negative if it has no majority. */
export const spareOf = (status: Status, partition: Partition) =>
  votersOf(status, partition).length - neededIn(partition);

/** How many nodes may fail, whichever they are. */
export const spare = (status: Status) => Math.min(...status.partitions.map(it => spareOf(status, it)));

/** A node remembers a leader that is gone, and a leader without a majority decides nothing. */
export function leaderOf(status: Status, partition: Partition) {
  const answers = status.nodes.some(it => it.reachable && it.node_id === partition.leader);
  return answers && spareOf(status, partition) >= 0 ? partition.leader : null;
}

export const ledBy = (status: Status, node: Node) =>
  status.partitions.filter(it => leaderOf(status, it) === node.node_id);

export function roleOf(status: Status, partition: Partition, node: Node): Role {
  const replica = replicaOf(partition, node);
  if (!holds(status, partition, node)) return 'none';
  if (!node.reachable) return 'away';
  if (leaderOf(status, partition) === node.node_id) return 'leader';
  if (!replica?.voter && partition.moves_to.length) return movesAway(partition, node) ? 'leaves' : 'arrives';
  if (!replica?.voter) return 'catchesUp';
  if (leaderOf(status, partition) === null) return 'waits';
  return (replica.lag_entries ?? 0) > LAG_ENTRIES_MAX ? 'lags' : 'inStep';
}

/** A replica that comes or goes has no vote, although its node is well. */
export const votes = (status: Status, node: Node) =>
  node.reachable && status.partitions.every(it => roleOf(status, it, node) !== 'catchesUp');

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
  const others = nodes.filter(it => !votes(status, it));
  const facts = others
    .map(it =>
      it.reachable
        ? t(`Node ${it.node_id} catches up and does not vote yet. `, `节点${it.node_id}正在追赶，还不能投票。`)
        : absence(it),
    )
    .join('');
  const unled = partitions.filter(it => leaderOf(status, it) === null).length;
  const room = spare(status);
  if (room < 0) return withoutMajority(status, facts);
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
  if (room > 0)
    return [
      t('Everything works', '一切正常'),
      facts +
        t(
          `Any ${room === 1 ? 'one node' : `${room} nodes`} may fail or restart.`,
          `任意${room}个节点故障或重启都不影响服务。`,
        ),
    ];
  const tight = partitions.filter(it => spareOf(status, it) === 0);
  const needed = nodes.filter(node => tight.some(it => votersOf(status, it).includes(node))).map(it => it.node_id);
  const any = listed(needed, 'disjunction');
  if (isSpread(status)) {
    return [
      t(
        `Everything works, but ${count(tight.length, 'partition has', 'partitions have')} no replica to spare`,
        `所有分区正常服务，但${tight.length}个分区不能再少副本`,
      ),
      facts +
        t(
          `If node ${any} restarts now, some partitions can’t be written.`,
          `节点${any}现在重启，部分分区的写入就会中断。`,
        ),
    ];
  }
  const sentence = others.length
    ? t('Everything works, but no other node may fail', '所有分区正常服务，但不能再少一个节点')
    : t('Everything works, but no node may fail', '所有分区正常服务，但不能少任何节点');
  return [
    sentence,
    facts + t(`If node ${any} restarts now, nothing can be written.`, `节点${any}现在重启，写入就会中断。`),
  ];
}

function withoutMajority(status: Status, facts: string): [sentence: string, more: string] {
  const stuck = status.partitions.filter(it => spareOf(status, it) < 0).map(it => it.partition);
  const [all, which] = [status.nodes.length, partitionsNamed(stuck)];
  const sentence =
    stuck.length === status.partitions.length
      ? t('Nothing can be written', '现在无法写入')
      : t(`Nothing can be written in ${which}`, `${which}现在无法写入`);
  const need = isSpread(status)
    ? t('A partition needs most of the nodes that hold it. ', '每个分区需要过半的副本。')
    : t(`It takes ${majority(all)} of the ${all} nodes. `, `${all}个节点中需要${majority(all)}个。`);
  const safe = t(
    'Nothing that was acknowledged is lost while their disks are whole.',
    '只要磁盘完好，已确认的内容不会丢失。',
  );
  return [sentence, facts + need + safe];
}

/** On how many nodes the partitions live. */
export function placement(status: Status) {
  const each = status.replicas;
  return isSpread(status)
    ? t(`${each} replicas, partition 0 on all nodes`, `${each}个副本，分区0在所有节点上`)
    : t('every partition on every node', '每个节点都有全部分区');
}

/** What moves or is being added. It is empty if nothing is. */
export function underWay({ partitions, moving, adding_up_to: goal }: Status) {
  const numbers = partitions.filter(it => it.moves_to.length).map(it => it.partition);
  const which = partitionsNamed(numbers);
  const adds = goal ? t(`Partitions are being added, up to ${goal}. `, `正在把分区增加到${goal}个。`) : '';
  const moves = numbers.length ? t(`Replicas of ${which} are moving.`, `${which}的副本正在迁移。`) : '';
  return adds + moves || (moving ? t('Replicas are moving.', '副本正在迁移。') : '');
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
  const added = now.partitions.slice(before.partitions.length).map(it => it.partition);
  if (added.length) say(t(`Added ${partitionsNamed(added)}`, `已增加${partitionsNamed(added)}`));
  for (const { partition: own, moves_to: to, replicas } of now.partitions.slice(0, before.partitions.length)) {
    const [goal, holders] = [listed(to), listed(replicas.map(it => it.node_id))];
    if (goal === listed(before.partitions[own].moves_to)) continue;
    say(
      goal
        ? t(`Partition ${own} moves to nodes ${goal}`, `分区${own}开始迁往节点${goal}`)
        : t(`Partition ${own} is on nodes ${holders}`, `分区${own}现在位于节点${holders}`),
    );
  }
  const moved = now.partitions.filter(
    (it, at) => before.partitions[at] && leaderOf(now, it) !== leaderOf(before, before.partitions[at]),
  );
  for (const leader of new Set(moved.map(it => leaderOf(now, it)))) {
    const numbers = moved.filter(it => leaderOf(now, it) === leader).map(it => it.partition);
    const which = partitionsNamed(numbers);
    say(
      leader === null
        ? t(`Nobody leads ${which}`, `${which}没有主节点`)
        : t(`Node ${leader} leads ${which}`, `节点${leader}接管${which}`),
      leader === null,
    );
  }
  return found;
}
