// What an instance waits for, in words.

import type { ComponentChildren } from 'preact';
import type { Schema } from '../api/client';
import { holders } from '../api/explain';
import { openDialog } from '../kit/dialog';
import { Empty } from '../kit/parts';
import { count, duration, joined, since, t, when } from '../words';
import { Reassign } from './acts';
import type { Instance } from './variables';

type Waiting = Schema['CurrentNode'];

export const InstanceLink = ({ to, children }: { to: string; children?: ComponentChildren }) => (
  <a class="az" href={`/operate/instances/${to}`}>
    {children ?? to}
  </a>
);

function jobWords({ job_type, worker, attempts_left }: Schema['JobWait']) {
  if (worker) return t(`${worker} works on ${job_type}`, `${worker}正在处理${job_type}`);
  if (!attempts_left) return t(`${job_type} has no attempts left`, `${job_type}的重试次数已用完`);
  return t(
    `a worker for ${job_type}, ${count(attempts_left, 'attempt')} left`,
    `${job_type}的执行者，还可尝试${attempts_left}次`,
  );
}

export function waitWords(it: Waiting): ComponentChildren {
  const wait = it.waits_for;
  switch (wait.kind) {
    case 'task':
      return (
        (joined(holders(it)) || t('nobody has it', '无人负责')) +
        (wait.due_at ? t(`, due ${when(wait.due_at)}`, `，${when(wait.due_at)}到期`) : '')
      );
    case 'job':
      return jobWords(wait);
    case 'timer':
      return when(wait.due_at);
    case 'join':
      return t('the other branches', '其他分支');
    case 'repair':
      return t('the incident to be resolved', '等待处理异常');
    case 'message':
      return t(
        `the message ${wait.name} with the key ${wait.correlation_key}`,
        `消息${wait.name}，关联键${wait.correlation_key}`,
      );
    case 'signal':
      return t(`the signal ${wait.name}`, `信号${wait.name}`);
    case 'condition':
      return <span class="mono">{wait.expression}</span>;
    case 'events':
      return t('its events', '后续事件');
    case 'child':
      return wait.instance_key ? (
        <InstanceLink to={wait.instance_key}>{wait.definition_key}</InstanceLink>
      ) : (
        wait.definition_key
      );
    case 'runs':
      return t(
        `its runs, ${wait.done} of ${wait.total ?? '?'} done`,
        `各次执行，已完成${wait.done}/${wait.total ?? '?'}`,
      );
    case 'ad_hoc':
      return t('one of its activities to be started', '等待启动其中的活动');
    case 'undoing':
      return t('its earlier work to be undone', '等待回滚之前的操作');
  }
}

export function WaitTable({ instance, mayReassign }: { instance: Instance; mayReassign: boolean }) {
  const { current_nodes, current_count } = instance.standing;
  const more = current_count - current_nodes.length;
  if (!current_count) return <Empty title={t('Nothing is pending', '没有等待中的节点')} />;
  return (
    <div class="scroll grow" tabIndex={0} role="region" aria-label={t('Waiting at', '当前节点')}>
      <table class="waits">
        <thead>
          <tr>
            <th>{t('Node', '节点')}</th>
            <th>{t('Waits for', '等待')}</th>
            <th class="r">{t('For', '已等待')}</th>
            <th class="r">{t('Key', '编号')}</th>
            <td />
          </tr>
        </thead>
        <tbody>
          {current_nodes.map(it => (
            <tr>
              <td>{it.name ?? it.node}</td>
              <td>{waitWords(it)}</td>
              <td class="r q">{duration(Math.max(0, since(it.opened_at)))}</td>
              <td class="r q">{it.key}</td>
              <td class="r">
                {mayReassign && it.waits_for.kind === 'task' && (
                  <button class="btn bare sm" onClick={() => openDialog(<Reassign opened={instance} item={it.key} />)}>
                    {t('Reassign …', '改派…')}
                  </button>
                )}
              </td>
            </tr>
          ))}
          {more > 0 && (
            <tr>
              <td colSpan={5} class="q">
                {t(`and ${more} more`, `另有${more}项`)}
              </td>
            </tr>
          )}
        </tbody>
      </table>
    </div>
  );
}
