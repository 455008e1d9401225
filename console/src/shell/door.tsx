// The first page: signing in. On a server without sign-in, the person chooses who to be.

import { useState } from 'preact/hooks';
import { outer } from '../api/base';
import { get, mustSignIn, problemOf, send, type Problem, type Schema } from '../api/client';
import { directory } from '../api/known';
import { useLoad } from '../api/live';
import { Logo } from '../kit/icons';
import { Face, Labelled, Note, Refusal, Waiting } from '../kit/parts';
import { address } from '../route';
import { count, t } from '../words';

const PEOPLE_SHOWN_MAX = 12;

export function Door() {
  return (
    <main class="door scroll">
      <div class="asks">
        <div class="brand">
          <Logo />
          Quorate
        </div>
        <h1>{mustSignIn.value ? t('Sign in', '登录') : t('Who do you want to be?', '以谁的身份进入？')}</h1>
        {mustSignIn.value ? <SignIn /> : <ChoosePerson />}
      </div>
    </main>
  );
}

function SignIn() {
  const [problem, setProblem] = useState<Problem>();
  const tenant = new URLSearchParams(location.search).get('tenant') ?? '';
  const provider = `/auth/sign-in?${new URLSearchParams({ tenant, then: address.value.pathname + location.search })}`;
  const hasProvider = useLoad(
    async () => (await fetch(outer(provider), { redirect: 'manual' })).type === 'opaqueredirect',
    [],
  ).data;
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    const form = new FormData(event.currentTarget as HTMLFormElement);
    const pair = new TextEncoder().encode(`${tenant && `${tenant}/`}${form.get('name')}:${form.get('password')}`);
    const headers = { authorization: `Basic ${btoa(String.fromCharCode(...pair))}` };
    send('/auth/password', { method: 'POST', headers }).then(
      () => location.reload(),
      it => setProblem(problemOf(it)),
    );
  };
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
      {hasProvider && (
        <a class="btn go" href={provider}>
          {t('Use the account of your company', '使用公司账号')}
        </a>
      )}
      <Labelled label={t('Name', '用户名')}>
        <input class="in" name="name" required autocomplete="username" autocapitalize="none" />
      </Labelled>
      <Labelled label={t('Password', '密码')}>
        <input class="in" name="password" type="password" required autocomplete="current-password" />
      </Labelled>
      {problem?.code === 'UNAUTHENTICATED' ? (
        <Note tone="ci">{t(`${problem.message.replace(/^t/, 'T')}.`, '用户名或密码不正确。')}</Note>
      ) : (
        <Refusal problem={problem} />
      )}
      <button class={`btn ${hasProvider ? '' : 'go'}`}>{t('Sign in', '登录')}</button>
    </form>
  );
}

function become(user: string, groups: string[]) {
  localStorage.setItem('user', user);
  localStorage.setItem('groups', JSON.stringify(groups));
  location.reload();
}

export function ChoosePerson() {
  const all = directory();
  const people = [...(all?.people.values() ?? [])].filter(it => !it.disabled).slice(0, PEOPLE_SHOWN_MAX);
  const withWork = async (person: Schema['Person']) => {
    const { assigned, offered } = await get('/v1/inbox/count', { user: person.id, groups: person.groups });
    return { ...person, open: assigned + offered };
  };
  const offered = useLoad(() => (all ? Promise.all(people.map(withWork)) : null), [people.length, !all]);
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    const form = new FormData(event.currentTarget as HTMLFormElement);
    become(
      String(form.get('user')).trim(),
      String(form.get('groups'))
        .split(/[\s,，]+/)
        .filter(it => it),
    );
  };
  if (!offered.data) return <Waiting of={offered} />;
  return (
    <>
      <p class="q">
        {t(
          'Nobody signs in at this server, so you can be anybody. You can switch at the bottom of the side bar.',
          '这台服务器没有开启登录，你可以选择任何身份，随时在侧栏底部切换。',
        )}
      </p>
      <div class="persons">
        {offered.data
          .toSorted((a, b) => b.open - a.open)
          .map(it => (
            <button onClick={() => become(it.id, it.groups)}>
              <Face id={it.id} />
              <span class="cut">
                <span class="strong">{it.name ?? it.id}</span> <span class="f">{it.title}</span>
              </span>
              {it.open > 0 && <span class="az nw">{t(`${count(it.open, 'task')}`, `${it.open}项待办`)}</span>}
            </button>
          ))}
      </div>
      <details open={!people.length}>
        <summary class="q">{t('Somebody else', '其他人')}</summary>
        <form class="other" onSubmit={submit}>
          <Labelled label={t('User name', '用户名')}>
            <input class="in" name="user" required />
          </Labelled>
          <Labelled label={t('Groups', '用户组')}>
            <input class="in" name="groups" />
          </Labelled>
          <button class="btn">{t('Go on', '进入')}</button>
        </form>
      </details>
    </>
  );
}
