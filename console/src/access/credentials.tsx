// What people and systems sign in with: tokens, sessions and local passwords.

import { useMemo, useRef, useState } from 'preact/hooks';
import { change, get, pages, type Schema } from '../api/client';
import { nameOf, person } from '../api/known';
import { useLoad } from '../api/live';
import { session } from '../api/session';
import { Asking, Entry, OWN_CHANGES, refusal, Telling, textIn } from '../kit/asking';
import { openDialog } from '../kit/dialog';
import { Labelled, Note, Who } from '../kit/parts';
import { Picker } from '../kit/picker';
import type { Column } from '../kit/table';
import { newPasswordIn } from '../shell/password';
import { date, daysUntil, joined, t, when } from '../words';
import { Invite, ResetPassword, useAccounts } from './invite';
import { actions, ENTRIES_MAX, Listing, opener } from './listing';
import { RightFields, Rights, rightsIn } from './rights';

type Token = Schema['Token'];

const SOON_DAYS = 14;
const useTokens = (sessions: boolean) =>
  useLoad(
    async () =>
      (
        await pages(
          page => get('/v1/tokens', { sessions, ...page }),
          it => it.tokens,
          ENTRIES_MAX,
        )
      ).items,
    [],
    OWN_CHANGES,
  );

const OWNER: Column<Token> = {
  label: t('Acts as', '身份'),
  width: 180,
  value: it => `${nameOf(it.owner)} ${it.owner}`,
  draw: it => <Who id={it.owner} />,
};
const ID: Column<Token> = { label: t('Id', '编号'), width: 150, class: 'mono q spare', value: it => it.id };
const TOKENS: Column<Token>[] = [
  OWNER,
  { label: t('Rights', '权限'), value: it => joined(it.rights), draw: it => <Rights of={it.rights} /> },
  ID,
  { label: t('Created by', '创建人'), width: 110, class: 'q spare', value: it => nameOf(it.made_by) },
  {
    label: t('Expires', '到期'),
    width: 110,
    value: it => it.expires_at,
    draw: it => <span class={daysUntil(it.expires_at) < SOON_DAYS ? 'ga' : 'q'}>{date(it.expires_at)}</span>,
  },
  actions(it => opener(t('Revoke', '吊销'), it.owner, <Revoke token={it} />), 80),
];
const SESSIONS: Column<Token>[] = [
  { ...OWNER, label: t('Person', '人员') },
  ID,
  { label: t('Expires', '到期'), class: 'q', value: it => when(it.expires_at) },
  actions(it => opener(t('Sign out', '退出登录'), it.owner, <Revoke token={it} isSession />), 100),
];

export function Tokens() {
  return (
    <Listing
      of={useTokens(false)}
      columns={TOKENS}
      label={t('Tokens', '令牌')}
      empty={t('No tokens yet', '还没有令牌')}
      says={t(
        'A token lets a system act, with exactly the rights that it is given.',
        '令牌供其他系统使用，只拥有创建时授予的权限。',
      )}
    >
      <button class="btn" onClick={() => openDialog(<MakeToken />)}>
        {t('Create a token…', '创建令牌…')}
      </button>
    </Listing>
  );
}

export function Sessions() {
  return (
    <Listing
      of={useTokens(true)}
      columns={SESSIONS}
      label={t('Sessions', '会话')}
      empty={t('Nobody has signed in', '目前没有人登录')}
      says={t('Who has signed in, and until when.', '谁已登录，以及登录何时到期。')}
    />
  );
}

const LASTS = [
  [1, t('1 day', '1天')],
  [30, t('30 days', '30天')],
  [90, t('90 days', '90天')],
  [365, t('1 year', '1年')],
] as const;

function MakeToken() {
  const act = async (fields: FormData) => {
    const made = await change('post', '/v1/tokens', {
      owner: textIn(fields, 'owner'),
      rights: rightsIn(fields),
      lasts_ms: Number(fields.get('days')) * 86_400_000,
    });
    openDialog(<Secret {...made} />);
  };
  return (
    <Asking title={t('Create a token', '创建令牌')} confirm={t('Create', '创建')} act={act}>
      <div class="pair">
        <Entry
          label={t('Acts as', '身份')}
          name="owner"
          required
          placeholder={t('a system, such as erp', '系统名称，如erp')}
        />
        <Labelled label={t('Valid for', '有效期')}>
          <select class="in" name="days">
            {LASTS.map(([days, words]) => (
              <option value={days} selected={days === 90}>
                {words}
              </option>
            ))}
          </select>
        </Labelled>
      </div>
      <RightFields />
    </Asking>
  );
}

function Secret({ secret, token }: Schema['NewToken']) {
  const field = useRef<HTMLInputElement>(null);
  // A page without TLS has no `navigator.clipboard`.
  const copy = () => (field.current!.select(), document.execCommand('copy'));
  return (
    <Telling title={t(`The token of ${token!.owner}`, `${token!.owner}的令牌`)}>
      <Note tone="ga" icon="key">
        {t('It is shown only now. The server keeps only its hash.', '令牌只显示这一次，服务器只保存它的哈希值。')}
      </Note>
      <div class="btns">
        <input ref={field} class="in mono" readOnly aria-label={t('Secret', '令牌')} value={secret} />
        <button class="btn go" onClick={copy}>
          {t('Copy', '复制')}
        </button>
      </div>
      <p class="q">
        {t('Send it in the header ', '请放在请求头中：')}
        <code class="mono">Authorization: Bearer</code>
      </p>
    </Telling>
  );
}

function Revoke({ token, isSession }: { token: Token; isSession?: boolean }) {
  const name = nameOf(token.owner);
  const act = async () => {
    await change('delete', '/v1/tokens/{token_id}', { token_id: token.id });
    return isSession ? t('The session has ended.', '会话已结束。') : t('The token is revoked.', '令牌已吊销。');
  };
  return (
    <Asking
      title={
        isSession ? t(`Sign ${name} out`, `让${name}退出登录`) : t(`Revoke the token of ${name}`, `吊销${name}的令牌`)
      }
      confirm={isSession ? t('Sign out', '退出登录') : t('Revoke', '吊销')}
      destroys
      act={act}
    >
      <p>
        {isSession
          ? t(
              'This session ends at once on all nodes. They can sign in again.',
              '该会话在所有节点上立即结束，此人仍可重新登录。',
            )
          : t(
              'No node accepts it any more, so whatever uses it stops working at once. This can’t be undone.',
              '所有节点都不再接受它，使用它的系统会立即无法访问，且不能恢复。',
            )}
      </p>
    </Asking>
  );
}

const USERS: Column<{ id: string; isInvited: boolean }>[] = [
  { label: t('Person', '人员'), value: it => nameOf(it.id), draw: it => <Who id={it.id} /> },
  { label: t('User name', '用户名'), class: 'q spare', value: it => it.id },
  { label: t('State', '状态'), class: 'q spare', value: it => (it.isInvited ? t('Invited', '待激活') : '') },
  actions(
    ({ id }) => [
      person(id) && opener(t('Reset', '重置'), id, <ResetPassword id={id} />),
      opener(t('Change', '修改'), id, <SetPassword id={id} />),
      opener(t('Remove', '删除'), id, <RemovePassword id={id} />),
    ],
    220,
  ),
];

export function Passwords() {
  const accounts = useAccounts();
  const { users, invited } = accounts.data ?? {};
  const data = useMemo(() => users && [...users].map(id => ({ id, isInvited: invited!.has(id) })), [users]);
  const invite = (
    <Telling title={t('Invite people', '批量邀请')}>
      <Invite />
    </Telling>
  );
  return (
    <Listing
      of={{ ...accounts, data }}
      columns={USERS}
      label={t('Passwords', '密码')}
      empty={t('Nobody has a password here', '还没有人设置本地密码')}
      says={t('These people sign in with a password of this server.', '这些人使用本服务器的密码登录。')}
    >
      <button class="btn" onClick={() => openDialog(invite)}>
        {t('Invite people…', '批量邀请…')}
      </button>
      <button class="btn" onClick={() => openDialog(<SetPassword />)}>
        {t('Set a password…', '设置密码…')}
      </button>
    </Listing>
  );
}

function SetPassword({ id }: { id?: string }) {
  const [[person_id], setChosen] = useState<string[]>(id ? [id] : []);
  const act = async (fields: FormData) => {
    if (!person_id)
      throw refusal(
        t(
          'Choose a person of the directory. Somebody new must be added there first.',
          '请从组织中选择一个人。新同事请先添加到组织中。',
        ),
      );
    await change('put', '/v1/users/{person_id}', { person_id, password: newPasswordIn(fields) });
    return t(`${nameOf(person_id)} has a new password.`, `已为${nameOf(person_id)}设置新密码。`);
  };
  return (
    <Asking title={t('Set a password', '设置密码')} confirm={t('Save', '保存')} act={act}>
      {id ? (
        <Who id={id} />
      ) : (
        <div>
          <span class="caption">{t('Person', '人员')}</span>
          <Picker label={t('Person', '人员')} value={person_id ? [person_id] : []} onChange={setChosen} />
        </div>
      )}
      {person_id && (
        <Note tone={id || person(person_id) ? undefined : 'ga'}>
          {id || person(person_id)
            ? t(`They sign in as ${person_id}.`, `登录用户名是${person_id}。`)
            : t(
                `The directory has nobody called ${person_id}. This makes a new account with that user name.`,
                `组织中没有${person_id}，保存后会新建一个使用该用户名的账号。`,
              )}
        </Note>
      )}
      <Entry
        label={t('New password, at least 12 characters', '新密码，至少12个字符')}
        name="password"
        type="password"
        required
      />
      <p class="q">
        {person_id === session.value.user
          ? t('You will have to sign in again.', '你需要重新登录。')
          : t('The sessions of an old password end.', '使用旧密码的会话随即结束。')}
      </p>
    </Asking>
  );
}

function RemovePassword({ id }: { id: string }) {
  const act = async () => {
    await change('delete', '/v1/users/{person_id}', { person_id: id });
    return t('The password is removed.', '密码已删除。');
  };
  return (
    <Asking
      title={t(`Remove the password of ${nameOf(id)}`, `删除${nameOf(id)}的密码`)}
      confirm={t('Remove', '删除')}
      destroys
      act={act}
    >
      <p>
        {t(
          'Its sessions end at once, and nobody can sign in with it any more. The person stays in the directory.',
          '相关会话立即结束，也不能再用它登录。此人仍保留在组织中。',
        )}
      </p>
    </Asking>
  );
}
