// Switches a process off, so that nothing starts it, and on again.

import { change } from '../api/client';
import { may } from '../api/session';
import { Asking } from '../kit/asking';
import { openDialog } from '../kit/dialog';
import type { Choice } from '../kit/parts';
import { t } from '../words';

interface Switched {
  key: string;
  name: string | null;
  switched_off?: boolean;
}

export const OffTag = ({ of }: { of: Switched }) =>
  of.switched_off ? <span class="tag ga">{t('Switched off', '已停用')}</span> : null;

function SwitchOff({ of: { key, name } }: { of: Switched }) {
  const act = async () => {
    await change('post', '/v1/definitions/{definition_key}/switch-off', { definition_key: key });
    return t('The process is switched off.', '流程已停用。');
  };
  return (
    <Asking
      title={t(`Switch off “${name ?? key}”?`, `停用“${name ?? key}”？`)}
      confirm={t('Switch off', '停用')}
      destroys
      act={act}
    >
      <p>
        {t(
          'It leaves the start page. No person, system, timer or message can start it until it is switched on again.',
          '流程将不再出现在发起页。重新启用之前，人员、系统、定时器和消息都不能发起它。',
        )}
      </p>
      <p>
        {t(
          'Requests under way go on, and other processes can still call it as one of their steps.',
          '已提交的申请照常流转，其他流程仍可把它作为子流程调用。',
        )}
      </p>
    </Asking>
  );
}

function SwitchOn({ of: { key, name } }: { of: Switched }) {
  const act = async () => {
    await change('post', '/v1/definitions/{definition_key}/switch-on', { definition_key: key });
    return t('The process is switched on.', '流程已启用。');
  };
  return (
    <Asking
      title={t(`Switch on “${name ?? key}”?`, `启用“${name ?? key}”？`)}
      confirm={t('Switch on', '启用')}
      act={act}
    >
      <p>
        {t(
          'It can be started again. Timers and messages that it has missed start nothing.',
          '启用后可以再次发起。停用期间错过的定时和消息不会补发。',
        )}
      </p>
    </Asking>
  );
}

/** The act that turns the switch, if the person may do that. */
export function switchChoice(of: Switched): Choice | null {
  if (!may('deploy', of.key) && !may('administer', of.key)) return null;
  return of.switched_off
    ? [t('Switch on …', '启用…'), () => openDialog(<SwitchOn of={of} />)]
    : [t('Switch off …', '停用…'), () => openDialog(<SwitchOff of={of} />)];
}

export function SwitchButton({ of, class: kind = 'btn' }: { of: Switched; class?: string }) {
  const choice = switchChoice(of);
  return (
    choice && (
      <button class={kind} onClick={choice[1]}>
        {choice[0]}
      </button>
    )
  );
}
