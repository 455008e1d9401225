// What an administrator can do with an instance. Each act shows its effect first.

import { useState } from 'preact/hooks';
import { command, type Schema } from '../api/client';
import { holders } from '../api/explain';
import { asAdmin } from '../api/session';
import { isActivity, nameOrId } from '../diagram/model';
import { openDialog } from '../kit/dialog';
import { EffectDialog, type Sending } from '../kit/effect';
import { Icon } from '../kit/icons';
import { Labelled, Menu, Pick } from '../kit/parts';
import { Picker } from '../kit/picker';
import { joined, t } from '../words';
import { NOT_RIGHT, useChanges, useFresh, type Instance } from './variables';

type Standing = Schema['Standing'];
export type Parts = Map<string, Element>;

/** The nodes at which a token waits, each once. Events that only watch something have none. */
export const openNodes = ({ current_nodes }: Standing) => [
  ...new Set(current_nodes.filter(it => !('host_key' in it.waits_for && it.waits_for.host_key)).map(it => it.node)),
];

export const targetsOf = (parts: Parts) => [...parts.values()].filter(isActivity).map(it => it.id);

const WHOLE = {
  suspend: [
    t('Suspend', '挂起'),
    t('It is suspended.', '已挂起。'),
    t(
      'Nobody can decide, and workers get no jobs, until it is resumed.',
      '恢复之前，任何人都不能处理，作业也不再分发。',
    ),
  ],
  resume: [
    t('Resume', '恢复'),
    t('It is resumed.', '已恢复。'),
    t('Timers that have become due meanwhile fire now.', '挂起期间到期的定时器会立即触发。'),
  ],
  terminate: [
    t('End', '终止'),
    t('It has ended.', '已终止。'),
    t('All open work is closed. The record stays.', '所有待办都会关闭，记录仍然保留。'),
  ],
  void: [
    t('Declare void', '作废'),
    t('It is void.', '已作废。'),
    t('It counts as if it had never been. Its data and record stay.', '视为从未生效，数据和记录仍然保留。'),
  ],
};

function Whole({ act, opened }: { act: keyof typeof WHOLE; opened: Instance }) {
  const { standing } = useFresh(opened);
  const [timersRun, setTimersRun] = useState(false);
  const [title, done, about] = WHOLE[act];
  const destroys = act === 'terminate' || act === 'void';
  const send = (sending: Sending) => {
    const args = { instance_key: standing.instance_key, ...asAdmin(), ...sending };
    if (act === 'suspend') return command('/v1/instances/{instance_key}/suspend', { ...args, timers_run: timersRun });
    return command(`/v1/instances/{instance_key}/${act}`, args);
  };
  return (
    <EffectDialog
      {...{ title, done, standing, send, destroys }}
      confirm={title}
      inputs={[timersRun]}
      reason={destroys ? 'required' : 'optional'}
    >
      <p class="q">{about}</p>
      {act === 'suspend' && (
        <label class="who">
          <input type="checkbox" checked={timersRun} onChange={it => setTimersRun(it.currentTarget.checked)} />
          {t('Timers fire meanwhile', '挂起期间定时器照常触发')}
        </label>
      )}
    </EffectDialog>
  );
}

function NodeChoice(props: {
  label: string;
  none: string;
  ids: string[];
  parts: Parts;
  value: string;
  onChange(id: string): void;
}) {
  const { label, none, ids, parts, value, onChange } = props;
  return (
    <Labelled label={label}>
      <select class="in" value={value} onChange={it => onChange(it.currentTarget.value)}>
        <option value="">{none}</option>
        {ids.map(id => (
          <option value={id}>{parts.has(id) ? nameOrId(parts.get(id)!) : id}</option>
        ))}
      </select>
    </Labelled>
  );
}

const MOVES = {
  move: [t('Move', '移动'), t('It was moved.', '已移动。'), t('To', '移动到')],
  correct: [
    t('Correct', '修正'),
    t('It was corrected.', '已修正。'),
    t('Where the business really is', '业务实际所在的节点'),
  ],
  reopen: [t('Reopen', '重新打开'), t('It runs again.', '已重新打开。'), t('Go on at', '从这个节点继续')],
};

export function Move(props: { act: keyof typeof MOVES; opened: Instance; parts: Parts; from?: string; to?: string }) {
  const { act, parts } = props;
  const instance = useFresh(props.opened);
  const { standing } = instance;
  const [from, setFrom] = useState(props.from ?? '');
  const [to, setTo] = useState(props.to ?? '');
  const [keeps, setKeeps] = useState(act === 'correct');
  const { fields, changes } = useChanges(instance);
  const [title, done, toLabel] = MOVES[act];
  const open = [...new Set([...openNodes(standing), ...(from ? [from] : [])])];
  const send = (sending: Sending) => {
    // With the version, nothing is done but what the effect has shown.
    const args = {
      instance_key: standing.instance_key,
      expected_version: standing.version,
      variables: changes!,
      ...asAdmin(),
      ...sending,
    };
    if (act === 'reopen') return command('/v1/instances/{instance_key}/reopen', { ...args, node: to });
    if (act === 'correct') return command('/v1/instances/{instance_key}/correct', { ...args, to, whole: !keeps });
    return command('/v1/instances/{instance_key}/reroute', {
      ...args,
      to,
      from: from ? [from] : [],
      siblings: keeps && from ? 'keep' : 'cancel',
    });
  };
  const hint = changes ? t('Choose a node.', '请选择节点。') : NOT_RIGHT;
  return (
    <EffectDialog
      {...{ title, done, standing, hint }}
      confirm={title}
      send={to && changes ? send : null}
      inputs={[from, to, keeps, changes, standing.version]}
      reason="required"
    >
      {act === 'move' && (
        <NodeChoice
          label={t('From', '从')}
          none={t('Everywhere it waits', '所有当前节点')}
          ids={open}
          parts={parts}
          value={from}
          onChange={setFrom}
        />
      )}
      <NodeChoice
        label={toLabel}
        none={t('Choose a node', '请选择节点')}
        ids={targetsOf(parts)}
        parts={parts}
        value={to}
        onChange={setTo}
      />
      {open.length > 1 && (from || act === 'correct') && (
        <div role="radiogroup" aria-label={t('Other branches', '其他分支')}>
          <span class="caption">{t('Other branches', '其他分支')}</span>
          <Pick group="others" isOn={!keeps} onPick={() => setKeeps(false)}>
            {act === 'move' ? t('End, if it leaves them', '离开并行区域时一并结束') : t('All end', '全部结束')}
          </Pick>
          <Pick group="others" isOn={keeps} onPick={() => setKeeps(true)}>
            {act === 'move' ? t('Go on', '继续进行') : t('Go on where they can', '不受影响的继续进行')}
          </Pick>
        </div>
      )}
      <details>
        <summary class="q">{t('Change data too', '同时修改变量')}</summary>
        {fields}
      </details>
    </EffectDialog>
  );
}

export function Reassign({ opened, item }: { opened: Instance; item?: string }) {
  const { standing } = useFresh(opened);
  const items = opened.standing.current_nodes.filter(it => it.waits_for.kind === 'task');
  const [task_key, setItem] = useState(item ?? items[0].key);
  const [to, setTo] = useState<string[]>([]);
  const title = t('Reassign', '改派');
  const send = (sending: Sending) =>
    command('/v1/tasks/{task_key}/reassign', { task_key, to: to[0], ...asAdmin(), ...sending });
  return (
    <EffectDialog
      title={title}
      confirm={title}
      done={t('It was reassigned.', '已改派。')}
      standing={standing}
      send={to.length ? send : null}
      hint={t('Choose a person.', '请选择人员。')}
      inputs={[task_key, to]}
      reason="required"
    >
      <Labelled label={t('Work', '待办')}>
        <select class="in" value={task_key} onChange={it => setItem(it.currentTarget.value)}>
          {items.map(it => (
            <option value={it.key}>
              {it.name ?? it.node} · {joined(holders(it))}
            </option>
          ))}
        </select>
      </Labelled>
      <div>
        <span class="caption">{t('To', '改派给')}</span>
        <Picker value={to} onChange={setTo} label={t('To', '改派给')} />
      </div>
    </EffectDialog>
  );
}

/** The buttons in the head of the page. */
export function Acts({ instance, parts }: { instance: Instance; parts: Parts }) {
  const { outcome, suspension, current_nodes } = instance.standing;
  const moves = !outcome && !suspension;
  const whole = (act: keyof typeof WHOLE) => () => openDialog(<Whole act={act} opened={instance} />);
  const move = (act: keyof typeof MOVES) => () => openDialog(<Move act={act} opened={instance} parts={parts} />);
  const hasTask = current_nodes.some(it => it.waits_for.kind === 'task');
  const isVoid = outcome?.class === 'voided';
  return (
    <>
      {moves && (
        <button class="btn" onClick={move('move')}>
          {t('Move …', '移动…')}
        </button>
      )}
      {moves && (
        <button class="btn" onClick={whole('suspend')}>
          {t('Suspend …', '挂起…')}
        </button>
      )}
      {suspension && !outcome && (
        <button class="btn go" onClick={whole('resume')}>
          {t('Resume …', '恢复…')}
        </button>
      )}
      {!outcome && (
        <button class="btn no" onClick={whole('terminate')}>
          {t('End …', '终止…')}
        </button>
      )}
      {outcome && (
        <button class="btn" onClick={move('reopen')}>
          {t('Reopen …', '重新打开…')}
        </button>
      )}
      <Menu
        class="btn bare ic"
        label={t('More', '更多')}
        choices={[
          moves && hasTask && [t('Reassign …', '改派…'), () => openDialog(<Reassign opened={instance} />)],
          moves && [t('Correct …', '修正…'), move('correct')],
          !isVoid && [t('Declare void …', '作废…'), whole('void')],
        ]}
      >
        <Icon name="more" />
      </Menu>
    </>
  );
}
