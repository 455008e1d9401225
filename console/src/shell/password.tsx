// Signing in with a password, and choosing a new one: at will, or in the place of a first password.

import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { outer } from '../api/base';
import { get, problemOf, put, send, type Problem } from '../api/client';
import { session } from '../api/session';
import { refusal } from '../kit/asking';
import { Labelled, Note, Refusal } from '../kit/parts';
import { t } from '../words';

const PASSWORD_CHARS_MIN = 12;

/** A name and a password. A person of a tenant has it before the name. */
export interface Credentials {
  name: string;
  password: string;
}

export const signInName = (user: string, tenant?: string | null) => (tenant ? `${tenant}/${user}` : user);

export function signIn({ name, password }: Credentials) {
  const pair = new TextEncoder().encode(`${name}:${password}`);
  const headers = { authorization: `Basic ${btoa(String.fromCharCode(...pair))}` };
  return send('/auth/password', { method: 'POST', headers });
}

interface Entering {
  confirm: string;
  /** What a refusal with this code means here. */
  words?: Record<string, string>;
  isSecondary?: boolean;
  act(fields: FormData): Promise<unknown>;
  children: ComponentChildren;
}

/** A form that ends with a session. */
export function DoorForm({ confirm, words, isSecondary, act, children }: Entering) {
  const [isBusy, setBusy] = useState(false);
  const [problem, setProblem] = useState<Problem>();
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    if (isBusy) return;
    setBusy(true);
    setProblem(undefined);
    act(new FormData(event.currentTarget as HTMLFormElement))
      .catch(error => setProblem(problemOf(error)))
      .finally(() => setBusy(false));
  };
  const tooOften = t('Too many attempts. Try again in a minute.', '尝试次数过多，请一分钟后再试。');
  const said = problem && { OVERLOADED: tooOften, ...words }[problem.code];
  return (
    <form class="asks" onSubmit={submit}>
      {!isSecureContext && (
        <Note tone="ga">
          {t(
            'A browser keeps a session only over TLS. Open this page with https.',
            '浏览器只在TLS连接上保存会话，请用https打开本页。',
          )}
        </Note>
      )}
      {children}
      {said ? <Note tone="ci">{said}</Note> : <Refusal problem={problem} />}
      <button class={`btn ${isSecondary ? '' : 'go'}`} disabled={isBusy}>
        {confirm}
      </button>
    </form>
  );
}

export function NewPassword() {
  return (
    <>
      <Labelled
        label={t(`New password, at least ${PASSWORD_CHARS_MIN} characters`, `新密码，至少${PASSWORD_CHARS_MIN}个字符`)}
      >
        <input class="in" name="password" type="password" required autocomplete="new-password" />
      </Labelled>
      <Labelled label={t('Repeat the password', '再输入一次')}>
        <input class="in" name="again" type="password" required autocomplete="new-password" />
      </Labelled>
    </>
  );
}

/** What was typed into `NewPassword`, or into its first field alone. */
export function newPasswordIn(fields: FormData) {
  const password = String(fields.get('password'));
  if ([...password].length < PASSWORD_CHARS_MIN)
    throw refusal(
      t(`A password needs at least ${PASSWORD_CHARS_MIN} characters.`, `密码至少需要${PASSWORD_CHARS_MIN}个字符。`),
    );
  if (password !== (fields.get('again') ?? password))
    throw refusal(t('The two passwords are not the same.', '两次输入的密码不一致。'));
  return password;
}

const OVER = t(
  'This invitation was used already, or has expired. Sign in with your own password, or ask an administrator for a new invitation.',
  '邀请已经用过或已过期。请用自己的密码登录，或请管理员重新邀请。',
);

/** With `first`, the person need not be signed in, and is not asked for the old password. */
export function ChoosePassword({ user, first, then }: { user: string; first?: Credentials; then: string }) {
  const [isDone, setDone] = useState(false);
  const act = async (fields: FormData) => {
    const [password, old_password] = [newPasswordIn(fields), first?.password ?? String(fields.get('old'))];
    if (password === old_password)
      throw refusal(t('Choose a password that differs from the old one.', '新密码不能与原密码相同。'));
    if (first) await signIn(first);
    const me = await get('/v1/me');
    await put('/v1/users/{person_id}', { person_id: me.user, password, old_password });
    // The session has ended with the old password. Without a new one, the person signs in by hand.
    await signIn({ name: signInName(me.user, me.tenant), password }).catch(() => null);
    history.replaceState(null, '', location.pathname + location.search);
    setDone(true);
  };
  const leave = () => location.assign(location.origin + outer(then));
  // A session with a first password would only lead back here.
  const mustChoose = first ? !location.hash : session.value.password_kind === 'first';
  const signOut = () => send('/auth/sign-out', { method: 'POST' }).then(leave, leave);
  if (isDone)
    return (
      <>
        <h1>{t('Your password is changed', '密码已修改')}</h1>
        <p class="q">
          {t(
            `From now on, sign in as ${user} with the new password. Your other devices are signed out.`,
            `今后请用用户名${user}和新密码登录。其他设备上的登录已退出。`,
          )}
        </p>
        <button class="btn go" onClick={leave}>
          {t('Continue', '继续')}
        </button>
      </>
    );
  const words = {
    NOT_AUTHORIZED: t('The current password is wrong.', '当前密码不正确。'),
    UNAUTHENTICATED: first ? OVER : t('Your session has ended. Sign in again.', '登录已过期，请重新登录。'),
  };
  return (
    <>
      <h1>{first ? t('Choose your own password', '设置你自己的密码') : t('Change your password', '修改密码')}</h1>
      <DoorForm confirm={t('Save', '保存')} words={words} act={act}>
        <Labelled label={t('User name', '用户名')}>
          <input class="in" value={user} readOnly autocomplete="username" />
        </Labelled>
        {!first && (
          <Labelled label={t('Current password', '当前密码')}>
            <input class="in" name="old" type="password" required autocomplete="current-password" />
          </Labelled>
        )}
        <NewPassword />
      </DoorForm>
      <button class="btn bare" onClick={mustChoose ? signOut : leave}>
        {first ? t('Back to sign-in', '返回登录') : t('Cancel', '取消')}
      </button>
    </>
  );
}
