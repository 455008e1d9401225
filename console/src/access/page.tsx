// Who may do what: roles, tokens, sessions, passwords, and the audit.

import { may, session } from '../api/session';
import { Empty, Tabs } from '../kit/parts';
import { go, useTitle } from '../route';
import { t } from '../words';
import { Audit } from './audit';
import { Passwords, Sessions, Tokens } from './credentials';
import { Roles } from './roles';

const PARTS = [
  { id: 'roles', label: t('Roles', '角色'), needs: 'manage-people', Part: Roles },
  { id: 'tokens', label: t('Tokens', '令牌'), needs: 'manage-people', Part: Tokens },
  { id: 'sessions', label: t('Sessions', '会话'), needs: 'manage-people', Part: Sessions },
  { id: 'passwords', label: t('Passwords', '密码'), needs: 'manage-people', Part: Passwords },
  { id: 'audit', label: t('Audit', '审计'), needs: 'audit', Part: Audit },
];

export function Access({ id }: { id: string }) {
  const title = t('Rights and tokens', '权限与令牌');
  const tabs = PARTS.filter(it => may(it.needs));
  const shown = tabs.find(it => it.id === id) ?? tabs.at(0);
  useTitle(title);
  return (
    <div class="access">
      <header class={`top ${session.value.rights ? '' : 'ruled'}`}>
        <h1>{title}</h1>
      </header>
      {!session.value.rights ? (
        <SignInOff />
      ) : shown ? (
        <>
          <Tabs tabs={tabs} at={shown.id} onChange={it => go(`/access/${it}`)} />
          <shown.Part />
        </>
      ) : (
        <Empty title={t('This page needs the right manage-people or audit', '这个页面需要“管理人员”或“审计”权限')} />
      )}
    </div>
  );
}

function SignInOff() {
  const steps = [
    [t('Make a root token.', '生成根令牌。'), '(umask 077; head -c 32 /dev/urandom | base64 > root.token)'],
    [
      t(
        'Name it in the configuration of every node, and restart all nodes together.',
        '把它写入每个节点的配置，然后同时重启所有节点。',
      ),
      '[access]\nroot_token_file = "root.token"',
    ],
    [
      t(
        'Give yourself a password and the first role. Then put the root token away.',
        '给自己设置密码和第一个角色，然后妥善保存根令牌。',
      ),
      `export QUORATE_TOKEN=$(cat root.token)\nquorate user password NAME\nquorate role set admins --person NAME \\\n  --may manage-people,audit,administer,deploy,start,operate`,
    ],
  ];
  return (
    <div class="scroll grow" tabIndex={0} role="region" aria-label={t('How to turn sign-in on', '如何开启登录')}>
      <div class="asks">
        <h2>{t('Nobody signs in at this server', '这台服务器没有开启登录')}</h2>
        <p class="q">
          {t(
            'Everybody is whoever they say, and may do everything. That suits a trial on one machine. For real use, “quorate standalone” comes with sign-in. To turn it on in a cluster:',
            '任何人都可以自称任何身份，执行任何操作，只适合在本机试用。正式使用请运行quorate standalone，它自带登录。为集群开启登录的方法：',
          )}
        </p>
        <ol class="told">
          {steps.map(([words, lines]) => (
            <li>
              {words}
              <pre class="verbatim">{lines}</pre>
            </li>
          ))}
        </ol>
        <p class="q">
          {t(
            'TLS, OpenID Connect and LDAP are in docs/operate/secure.md.',
            'TLS、OpenID Connect和LDAP见docs/operate/secure.md。',
          )}
        </p>
      </div>
    </div>
  );
}
