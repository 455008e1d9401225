// What to do next. The steps are those of docs/operate/repair.md and back-up.md.

import { Telling } from '../kit/asking';
import { t } from '../words';
import { diskUsed, holds, listed, majority, partitionsNamed, roleOf, spareOf, type Node, type Status } from './reading';

export interface Advice {
  title: string;
  /** What is wrong, unless the first sentence of the page says it. */
  sign?: string;
  /** Commands stand between backticks. */
  steps: string[];
}

const DISK_USED_MAX = 90;
const CLOCK_MS_MAX = 5000;
const WAIT = t(
  '`quorate cluster wait --caught-up` returns once it votes again.',
  '`quorate cluster wait --caught-up`会在它重新参与投票后返回。',
);

export const UPGRADE: Advice = {
  title: t('How to restart or upgrade', '如何重启或升级'),
  steps: [
    t(
      'Begin only while this page says that a node may fail. A single node is simply away for a moment.',
      '只在本页显示允许节点故障时开始。单节点则会短暂中断。',
    ),
    t('Drain one node, so that it leads nothing.', '排空一个节点，使它不再主导任何分区。'),
    t(
      'Stop it with SIGTERM, and start it again, with the new program if there is one. This ends the drain.',
      '用SIGTERM停止它，再启动（升级时用新程序）。重启后排空自动结束。',
    ),
    WAIT,
    t('Go on with the next node.', '继续处理下一个节点。'),
  ],
};

export const BACKUP: Advice = {
  title: t('How to back up', '如何备份'),
  steps: [
    t(
      'For backups on a schedule, set `backup.place` on every node to the same bucket or shared folder.',
      '定时备份：在每个节点的配置中，把`backup.place`设为同一个存储桶或共享目录。',
    ),
    t(
      'For a single one, run `quorate backup create FOLDER`. No node has to stop.',
      '手动备份：运行`quorate backup create FOLDER`，不需要停止节点。',
    ),
    t(
      'Check it with `quorate backup verify FOLDER`, and keep it at another site.',
      '用`quorate backup verify FOLDER`校验，并异地保存。',
    ),
    t(
      '`quorate backup restore` makes a new cluster from it, as docs/operate/back-up.md describes.',
      '`quorate backup restore`可以用备份建立新集群，步骤见docs/operate/back-up.md。',
    ),
  ],
};

function bringBack(status: Status, node: Node): Advice {
  const { node_id: id, peer_addr: address } = node;
  const hasMajority = status.nodes.filter(it => it.reachable).length >= majority(status.nodes.length);
  const stuck = status.partitions.filter(it => holds(status, it, node) && spareOf(status, it) < 0);
  const which = partitionsNamed(stuck.map(it => it.partition));
  const keep = t(
    `Keep its data folder: it may have the only copy of the last changes in ${which}. If its disk is lost, see docs/operate/repair.md.`,
    `请保留它的数据目录：${which}的最新改动可能只存在于其中。如果磁盘已丢失，见docs/operate/repair.md。`,
  );
  const replace = t(
    `If its disk is lost, start it with an empty data folder, \`node.id = ${id}\` and its old address. Never put an old copy of the folder back.`,
    `如果磁盘已丢失，用空的数据目录、\`node.id = ${id}\`和原地址启动。不要放回旧的目录副本。`,
  );
  const lastResort = t(
    'Only if most disks are lost for good: start a majority of the nodes once with `--accept-loss`, those with the most data. Whatever they lack is lost. Then move the folders of the others aside, keep them, and start those nodes.',
    '只有多数磁盘永久丢失时：选数据最多的过半节点，加`--accept-loss`启动一次，它们没有的内容将丢失。再把其余节点的目录移开并保留，然后启动它们。',
  );
  return {
    title: t(`How to bring node ${id} back`, `如何恢复节点${id}`),
    steps: [
      t('Do not stop or restart any other node meanwhile.', '在此期间不要停止或重启其他节点。'),
      t(
        `If its program runs, see that the others can reach \`${address}\`.`,
        `如果程序还在运行，检查其他节点能否连上\`${address}\`。`,
      ),
      t(
        'If not, the end of its log says why. Fix that, and start it with its data folder: `quorate server --config FILE`.',
        '如果已经退出，日志末尾写有原因。排除后用原数据目录启动：`quorate server --config FILE`。',
      ),
      !hasMajority ? lastResort : stuck.length ? keep : replace,
      WAIT,
    ],
  };
}

function ailments(status: Status, node: Node): (Advice | false)[] {
  const [id, used, seconds] = [
    node.node_id,
    diskUsed(node) ?? 0,
    Math.round(Math.abs(node.clock_ahead_ms ?? 0) / 1000),
  ];
  return [
    used >= DISK_USED_MAX && {
      sign: t(`The disk of node ${id} is ${used}% full.`, `节点${id}的磁盘已用${used}%。`),
      title: t('How to make room', '如何腾出空间'),
      steps: [
        t(
          'Free space, or use a larger disk. Below `limits.disk_free_bytes_min` a leader refuses writes; they work again by themselves.',
          '清理空间或换更大的磁盘。剩余空间低于`limits.disk_free_bytes_min`时主节点拒绝写入，空间恢复后自动继续。',
        ),
        t('Keep as much room free as the folder `state` takes.', '剩余空间应不少于`state`目录的大小。'),
        t(
          '`retention.keep_finished` removes finished instances after a time.',
          '`retention.keep_finished`可以定期删除已结束的实例。',
        ),
      ],
    },
    Math.abs(node.clock_ahead_ms ?? 0) > CLOCK_MS_MAX && {
      sign: t(`The clock of node ${id} is ${seconds} s off.`, `节点${id}的时钟偏差${seconds}秒。`),
      title: t('How to set the clock', '如何校准时钟'),
      steps: [
        t('Set it by NTP. Meanwhile the node uses the time of the cluster.', '用NTP校准。在此期间节点使用集群时间。'),
        t('The node believes the new time after ten minutes.', '节点在10分钟后采用新的时间。'),
      ],
    },
    status.partitions.some(it => roleOf(status, it, node) === 'lags') && {
      sign: t(`Node ${id} lags behind.`, `节点${id}落后于主节点。`),
      title: t('If it never catches up', '如果一直追不上'),
      steps: [
        t('Check whether its disk or its link is too slow.', '检查它的磁盘或网络是否太慢。'),
        t(
          'If snapshots time out, raise `raft.snapshot_chunk_timeout_ms`.',
          '如果快照传输超时，调大`raft.snapshot_chunk_timeout_ms`。',
        ),
      ],
    },
  ];
}

export function adviceFor(status: Status): Advice[] {
  const answering = status.nodes.filter(it => it.reachable);
  const older = answering.filter(it => it.version && it.version !== status.version).map(it => it.node_id);
  const mixed = t(
    `Not all nodes run ${status.version}: see node ${listed(older)}.`,
    `节点${listed(older)}的版本不是${status.version}。`,
  );
  return [
    ...status.nodes.filter(it => !it.reachable).map(it => bringBack(status, it)),
    ...answering.flatMap(it => ailments(status, it)),
    older.length > 0 && { ...UPGRADE, sign: mixed },
  ].filter(it => it !== false);
}

export function Steps({ title, steps }: Advice) {
  return (
    <Telling title={title}>
      <ol class="told">
        {steps.map(step => (
          <li>{step.split('`').map((part, at) => (at % 2 ? <code class="mono">{part}</code> : part))}</li>
        ))}
      </ol>
    </Telling>
  );
}
