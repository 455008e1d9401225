// Says after a publication what keeps people from starting the process, and offers to mend it.

import { change, get } from '../../api/client';
import { nameOf } from '../../api/known';
import { useLoad } from '../../api/live';
import { may } from '../../api/session';
import { SwitchButton } from '../../definitions/switch';
import { OWN_CHANGES } from '../../kit/asking';
import { toast, toastProblem } from '../../kit/dialog';
import { Note } from '../../kit/parts';
import { joined, number, t } from '../../words';

const NAMED_MAX = 3;

/** The role is for everybody, because the file decides whom it means, also in later versions. */
async function giveRight(key: string) {
  const { roles } = await get('/v1/roles');
  let name = `start-${key}`;
  for (let count = 2; roles.some(it => it.name === name); count++) name = `start-${key}-${count}`;
  await change('put', '/v1/roles/{name}', { name, rights: [`start:${key}`], groups: ['*'] });
  toast({ words: t('They can start it now.', '已开通发起权限。') });
}

export function StartObstacles({ id, version }: { id: string; version: number }) {
  const load = () =>
    Promise.all([
      get('/v1/definitions', { definition_key: id, page_size: 1 }),
      get('/v1/definitions/{definition_key}/starters', { definition_key: id, check_rights: true }),
    ]);
  const loaded = useLoad(load, [id, version], OWN_CHANGES).data;
  if (!loaded) return null;
  const [definition, { lacking, lacking_count: count }] = [loaded[0].definitions[0], loaded[1]];
  const names = joined(lacking.slice(0, NAMED_MAX).map(nameOf));
  const who =
    count > NAMED_MAX ? t(`${names} and ${number(count - NAMED_MAX)} more`, `${names}等${number(count)}人`) : names;
  return (
    <>
      {definition?.switched_off && (
        <Note tone="ga" icon="alert">
          <p>{t('The process is switched off, so nobody can start it.', '流程已停用，目前无法发起。')}</p>
          <SwitchButton of={definition} />
        </Note>
      )}
      {count > 0 && (
        <Note tone="ga" icon="alert">
          <p>
            {t(
              `${who} can’t start it yet: the process allows it, but no role gives the right.`,
              `${who}在发起人范围内，但还没有发起权限。`,
            )}
          </p>
          {may('manage-people') ? (
            <button class="btn" onClick={() => giveRight(id).catch(toastProblem)}>
              {t('Give them the right', '开通发起权限')}
            </button>
          ) : (
            <p>{t('Ask an administrator to give it in a role.', '请联系管理员通过角色开通。')}</p>
          )}
        </Note>
      )}
    </>
  );
}
