// The page behind the link of `quorate standalone`: the first administrator picks a name and a password.

import { outer } from '../api/base';
import { send } from '../api/client';
import { useLoad } from '../api/live';
import { Entry, refusal, textIn } from '../kit/asking';
import { Waiting } from '../kit/parts';
import { DoorForm, NewPassword, newPasswordIn, signIn } from '../shell/password';
import { t } from '../words';

const OVER = t(
  'This link works only once, and only in full. If there is an administrator already, sign in. If not, copy the whole link from the terminal.',
  '这个链接只能使用一次，且必须完整。如果已经创建了管理员，请直接登录；否则请从终端复制完整的链接。',
);

export function Welcome({ secret }: { secret: string }) {
  const headers = { authorization: `Bearer ${encodeURIComponent(secret)}`, 'content-type': 'application/json' };
  const checked = useLoad(() => send('/v1/me', { headers }), [secret]);
  const act = async (fields: FormData) => {
    const person_id = textIn(fields, 'user');
    if (!/^[^:/]+$/.test(person_id))
      throw refusal(t('A user name can’t be empty, or have : or /.', '用户名不能为空，也不能包含“:”或“/”。'));
    const password = newPasswordIn(fields);
    const body = JSON.stringify({ person_id, name: textIn(fields, 'name'), password });
    await send('/v1/first-administrator', { method: 'POST', headers, body });
    // Without a session, the guide asks for the password.
    await signIn({ name: person_id, password }).catch(() => null);
    location.replace(outer('/setup'));
  };
  if (checked.problem?.code === 'UNAUTHENTICATED')
    return (
      <>
        <h1>{t('This link does not work any more', '链接已失效')}</h1>
        <p class="q">{OVER}</p>
        <a class="btn go" href="/">
          {t('Sign in', '登录')}
        </a>
      </>
    );
  if (!checked.data) return <Waiting of={checked} />;
  return (
    <>
      <h1>{t('Become the first administrator', '创建第一位管理员')}</h1>
      <p class="q">
        {t(
          'If you will be on the staff list too, use the same user name as there, such as your employee number.',
          '如果你也在稍后导入的员工名单中，请使用与名单一致的用户名，例如工号。',
        )}
      </p>
      <DoorForm confirm={t('Create the account', '创建并登录')} words={{ UNAUTHENTICATED: OVER }} act={act}>
        <Entry label={t('Full name', '姓名')} name="name" required />
        <Entry label={t('User name', '用户名')} name="user" required />
        <NewPassword />
      </DoorForm>
    </>
  );
}
