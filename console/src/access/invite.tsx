// Invitations: first passwords for everybody at once, or for one person who has forgotten theirs.

import { useState } from 'preact/hooks';
import { outer } from '../api/base';
import { change, get, pages, problemOf, type Problem, type Schema } from '../api/client';
import { departmentName, directory, nameOf, person } from '../api/known';
import { useLoad } from '../api/live';
import { Asking, OWN_CHANGES, Telling } from '../kit/asking';
import { openDialog } from '../kit/dialog';
import { Labelled, Note, Refusal, Waiting } from '../kit/parts';
import { saveWorkbook } from '../kit/workbook';
import { signInName } from '../shell/password';
import { count, date, joined, number, t } from '../words';
import { ENTRIES_MAX } from './listing';

/** What the server takes in one request. */
const BATCH_PEOPLE = 1000;
const NAMED_MAX = 5;

interface Invitation extends Required<Schema['Invitation']> {
  user: string;
  link: string;
  until: string;
}

/** Who has a password, and who of them has only a first one. */
export function useAccounts() {
  const read = async () => {
    const invited = new Set<string>();
    const usersOf = (page: Schema['ListUsersReply']) => {
      page.invited.forEach(it => invited.add(it));
      return page.users;
    };
    return { users: new Set((await pages(page => get('/v1/users', page), usersOf, ENTRIES_MAX)).items), invited };
  };
  return useLoad(read, [], OWN_CHANGES);
}

/** The password stands in the fragment of its link, which a browser sends to nobody. */
async function invite(people: string[], replace = false): Promise<Invitation[]> {
  const { tenant } = await get('/v1/me');
  const { invitations, expires_at } = await change('post', '/v1/invitations', { people, replace });
  return invitations.map(({ person_id, password }) => {
    const user = signInName(person_id, tenant);
    const link = `${location.origin}${outer('/password')}#${new URLSearchParams({ user, password })}`;
    return { person_id, password, user, link, until: date(expires_at) };
  });
}

function save(all: Invitation[]) {
  const name = t('Invitations', '邀请名单');
  const rows = all.map(({ person_id, user, password, link, until }) => {
    const { department, mail } = person(person_id) ?? {};
    return [nameOf(person_id), department ? departmentName(department) : '', mail ?? '', user, password, link, until];
  });
  const columns: [string, number][] = [
    [t('Name', '姓名'), 16],
    [t('Department', '部门'), 18],
    [t('Email', '邮箱'), 26],
    [t('User name', '用户名'), 16],
    [t('First password', '初始密码'), 24],
    [t('Invitation link', '邀请链接'), 70],
    [t('Valid until', '有效期至'), 18],
  ];
  saveWorkbook(name, [{ name, columns, rows }]);
}

function OnlyHere() {
  if (!/^(localhost|127\.[\d.]+|\[::1\])$/.test(location.hostname)) return null;
  return (
    <Note tone="ga">
      {t(
        'The links get the address of this page, which works only on this machine. The first passwords work at any address of the server.',
        '邀请链接使用本页的地址，而这个地址只能在本机打开。初始密码不受影响，在服务器的任何地址都可以使用。',
      )}
    </Note>
  );
}

export function Invite() {
  const [all, accounts] = [directory(true), useAccounts()];
  const [renews, setRenews] = useState(false);
  const [made, setMade] = useState<Invitation[]>([]);
  const [isBusy, setBusy] = useState(false);
  const [problem, setProblem] = useState<Problem>();
  if (!all || !accounts.data) return <Waiting of={accounts} />;
  const { users, invited } = accounts.data;
  const active = [...all.people.values()].filter(it => !it.disabled).map(it => it.id);
  const unfit = active.filter(it => /[:/]/.test(it));
  const fresh = active.filter(it => !users.has(it) && !/[:/]/.test(it));
  const waiting = active.filter(it => invited.has(it));
  const chosen = renews ? [...fresh, ...waiting] : fresh;
  const own = active.length - unfit.length - fresh.length - waiting.length;
  const act = async () => {
    const got: Invitation[] = [];
    setBusy(true);
    setProblem(undefined);
    try {
      for (let at = 0; at < chosen.length; at += BATCH_PEOPLE) {
        got.push(...(await invite(chosen.slice(at, at + BATCH_PEOPLE))));
        setMade([...got]);
      }
    } catch (error) {
      setProblem(problemOf(error));
    }
    // What was made before a failure is valid, and can't be read again.
    if (got.length) save(got);
    setRenews(false);
    setBusy(false);
  };
  return (
    <>
      <p>
        {t(
          'You get an Excel list with a link and a first password for each person. Send each only their own row. With either, they choose their own password, and can do nothing before that.',
          '系统会生成一份Excel名单，每人一个邀请链接和一个初始密码，请只把本人的那一行发给对方。打开链接或用初始密码登录后，须先设置自己的密码才能使用。',
        )}
      </p>
      <p class="q">
        {t(
          `Not invited: ${number(fresh.length)}. Invited: ${number(waiting.length)}. With a password of their own: ${number(own)}.`,
          `未邀请${number(fresh.length)}人，已邀请待激活${number(waiting.length)}人，已有自己密码的${number(own)}人。`,
        )}
      </p>
      {unfit.length > 0 && (
        <Note tone="ga">
          {t(
            'A user name with : or / can’t have a password, so these are left out: ',
            '用户名含有“:”或“/”时不能使用密码，因此不会邀请：',
          )}
          {joined(unfit.slice(0, NAMED_MAX)) + (unfit.length > NAMED_MAX ? '…' : '')}
        </Note>
      )}
      <OnlyHere />
      {waiting.length > 0 && (
        <label class="ticked">
          <input type="checkbox" checked={renews} onChange={it => setRenews(it.currentTarget.checked)} />
          {t(
            'Invite those again who have not used theirs; their old links stop working',
            '重新邀请待激活的人，原来的链接和初始密码随即失效',
          )}
        </label>
      )}
      <Refusal problem={problem} />
      {made.length > 0 && (
        <Note tone="az" icon="key">
          {t(
            `${count(made.length, 'invitation')}, valid until ${made[0].until}. Keep the list: the server can’t show these passwords again.`,
            `已生成${number(made.length)}份邀请，有效期至${made[0].until}。请妥善保管名单，服务器无法再次显示这些密码。`,
          )}
        </Note>
      )}
      <div class="btns">
        {chosen.length > 0 && (
          <button class="btn go" disabled={isBusy || all.hasMore} onClick={act}>
            {t(
              `Invite ${count(chosen.length, 'person', 'people')} and download the list`,
              `邀请${number(chosen.length)}人并下载名单`,
            )}
          </button>
        )}
        {made.length > 0 && !isBusy && (
          <button class="btn" onClick={() => save(made)}>
            {t('Download it again', '再次下载')}
          </button>
        )}
      </div>
    </>
  );
}

export function ResetPassword({ id }: { id: string }) {
  const name = nameOf(id);
  const act = async () => {
    const [{ password, link, until }] = await invite([id], true);
    const field = (label: string, value: string) => (
      <Labelled label={label}>
        <input class="in mono" readOnly value={value} onFocus={it => it.currentTarget.select()} />
      </Labelled>
    );
    openDialog(
      <Telling title={t(`The invitation of ${name}`, `${name}的邀请`)}>
        <Note tone="ga" icon="key">
          {t(
            `It is shown only now, and is valid until ${until}. Send them the link or the password.`,
            `只显示这一次，有效期至${until}。请把链接或初始密码发给本人。`,
          )}
        </Note>
        {field(t('Invitation link', '邀请链接'), link)}
        {field(t('First password', '初始密码'), password)}
      </Telling>,
    );
  };
  return (
    <Asking
      title={t(`Reset the password of ${name}`, `重置${name}的密码`)}
      confirm={t('Reset', '重置')}
      destroys
      act={act}
    >
      <p>
        {t(
          'Their password and their sessions end at once. You get a link with which they choose a new password.',
          '原密码和已有的登录立即失效。你会得到一个邀请链接，本人打开后即可设置新密码。',
        )}
      </p>
    </Asking>
  );
}
