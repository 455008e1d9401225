// Moves many instances from one node to another. It is offered where a search names a process and a node.

import { useMemo } from 'preact/hooks';
import { command, get } from '../api/client';
import { useLoad } from '../api/live';
import { asAdmin } from '../api/session';
import { nameOrId, partsOf } from '../diagram/model';
import { Labelled, Refusal } from '../kit/parts';
import { t } from '../words';
import type { Act, Asked, Inputs } from './acts';
import type { Filter } from './query';

function Target({ filter, value, onChange }: Asked & { filter: Filter }) {
  const [definition_key, version] = [filter.definition_key!, filter.version];
  const file = useLoad(() => get('/v1/definitions/{definition_key}', { definition_key, version }), []);
  const parts = useMemo(() => (file.data ? [...partsOf(file.data.xml, definition_key).values()] : []), [file.data]);
  const targets = parts.filter(it => it.localName === 'userTask' && it.id !== filter.node);
  const branches = parts.some(it => /^(parallel|inclusive)Gateway$/.test(it.localName));
  return (
    <>
      <Labelled label={t('Move to', '移动到')} isRequired>
        <select
          class="in"
          required
          value={value?.to ?? ''}
          onChange={it => onChange({ ...value, to: it.currentTarget.value })}
        >
          <option value="" disabled>
            {t('Choose a step', '请选择环节')}
          </option>
          {targets.map(it => (
            <option value={it.id}>{nameOrId(it)}</option>
          ))}
        </select>
      </Labelled>
      {branches && value && (
        <Labelled label={t('If it leaves parallel branches behind', '如果离开了并行的其他分支')}>
          <select
            class="in"
            value={value.siblings ?? ''}
            onChange={it =>
              onChange({ ...value, siblings: (it.currentTarget.value || undefined) as Inputs['siblings'] })
            }
          >
            <option value="">{t('Do not move it', '不移动')}</option>
            <option value="keep">{t('They go on', '其他分支继续')}</option>
            <option value="cancel">{t('They are cancelled', '取消其他分支')}</option>
          </select>
        </Labelled>
      )}
      <Refusal problem={file.problem} />
    </>
  );
}

export function rerouteActs(filter?: Filter): Act[] {
  if (!filter?.definition_key || !filter.node) return [];
  const { definition_key, node } = filter;
  return [
    {
      label: t('Move to another step', '移动到其他环节'),
      says: t(
        'The work at this step is closed, and the chosen step opens. Steps in between are left out.',
        '关闭当前环节的待办，从所选环节继续，中间的环节不再经过。',
      ),
      past: t('moved', '已移动'),
      result: t('moved', '已移动'),
      reason: 'required',
      asks: props => <Target filter={filter} {...props} />,
      order: it => command('/v1/orders/reroute', { ...it, to: it.to!, definition_key, node, ...asAdmin() }),
    },
  ];
}
