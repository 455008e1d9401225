// The endpoints that the configuration names: other systems, mail and chat bots. Each can be tried.

import { useState } from 'preact/hooks';
import { actions, Listing, opener } from '../access/listing';
import { change, get, problemOf, type Problem, type Schema } from '../api/client';
import { useLoad } from '../api/live';
import { session } from '../api/session';
import { OWN_CHANGES } from '../kit/asking';
import { closeDialog, Dialog } from '../kit/dialog';
import { Note, Original, Refusal } from '../kit/parts';
import { Picker } from '../kit/picker';
import type { Column } from '../kit/table';
import { useTitle } from '../route';
import { number, t } from '../words';

type Endpoint = Schema['ConfiguredEndpoint'];
type Tried = Schema['TryEndpointReply'];

const KINDS: Record<string, string> = {
  mail: t('Mail', '邮件'),
  dingtalk: t('DingTalk bot', '钉钉机器人'),
  wecom: t('WeCom bot', '企业微信机器人'),
  feishu: t('Feishu bot', '飞书机器人'),
  http: 'HTTP',
  grpc: 'gRPC',
  amqp: 'AMQP',
  kafka: 'Kafka',
};

const COLUMNS: Column<Endpoint>[] = [
  { label: t('Name', '名称'), class: 'strong', value: it => it.name },
  { label: t('Kind', '类型'), width: 140, value: it => KINDS[it.channel ?? it.protocol] },
  { label: t('Host', '主机'), class: 'mono spare', value: it => it.host },
  { label: t('Answered', '成功'), width: 90, class: 'r spare', value: it => number(it.answered) },
  { label: t('Failed', '失败'), width: 90, class: 'r spare', value: it => number(it.failed) },
  actions(it => opener(t('Test', '测试'), it.name, <Test of={it} />), 90),
];

export function Endpoints() {
  const title = t('Connections', '外部连接');
  useTitle(title);
  return (
    <div class="access endpoints">
      <header class="top ruled">
        <h1>{title}</h1>
      </header>
      <Listing
        of={useLoad(async () => (await get('/v1/endpoints')).endpoints, [], OWN_CHANGES)}
        columns={COLUMNS}
        label={title}
        empty={t('No connection is configured', '还没有配置外部连接')}
        says={t(
          'Mail, bots and other systems are set in the server’s configuration file.',
          '邮件、机器人和外部系统在服务器的配置文件中设置。',
        )}
      />
    </div>
  );
}

function wordsOf({ delivery, status, address, took_ms }: Tried) {
  const took = number(took_ms);
  switch (delivery) {
    case 'taken':
      return address
        ? t(
            `The message to ${address} was accepted. Check that it has arrived.`,
            `发给${address}的消息已被接收，请确认是否收到。`,
          )
        : t(`The test was accepted in ${took} ms.`, `测试成功，用时${took}毫秒。`);
    case 'unreachable':
      return t(
        'There is no connection. Check the address, the password and the networks that the server may call.',
        '无法连接。请检查地址、密码，以及服务器允许访问的网络。',
      );
    case 'timed_out':
      return t('No answer came in time. The test may have arrived all the same.', '等待应答超时，但对方可能已经收到。');
    case 'held_back':
      return t(
        'It was not sent: there were too many calls or failures just now. Try again in a minute.',
        '没有发送：刚才的调用或失败次数太多，请稍后再试。',
      );
    default:
      return status
        ? t(`The receiver refused it with status ${status}.`, `对方拒绝接收，状态码${status}。`)
        : t('The receiver refused it.', '对方拒绝接收。');
  }
}

function Test({ of: { name, channel } }: { of: Endpoint }) {
  const [people, setPeople] = useState([session.value.user]);
  const [state, setState] = useState<{ isBusy?: boolean; tried?: Tried; problem?: Problem }>({});
  const { isBusy, tried, problem } = state;
  const send = (event: Event) => {
    event.preventDefault();
    setState({ isBusy: true });
    change('post', '/v1/endpoints/{name}/try', { name, person_id: channel ? people[0] : undefined }).then(
      it => setState({ tried: it }),
      error => setState({ problem: problemOf(error) }),
    );
  };
  const [title, receiver] = [t(`Test ${name}`, `测试${name}`), t('Send to', '接收人')];
  return (
    <Dialog title={title}>
      <form class="asks" onSubmit={send}>
        <h2>{title}</h2>
        <p class="q">
          {channel
            ? t(
                'One test message goes to this person’s address in the directory.',
                '按组织中登记的地址，给此人发送一条测试消息。',
              )
            : t('One test event is sent. It is about no request.', '发送一条测试事件，不涉及任何申请。')}
        </p>
        {channel && (
          <div>
            <span class="caption">{receiver}</span>
            <Picker label={receiver} value={people} onChange={setPeople} />
          </div>
        )}
        {tried && (
          <Note tone={tried.delivery === 'taken' ? 'az' : 'ci'} icon={tried.delivery === 'taken' ? 'check' : 'alert'}>
            {wordsOf(tried)}
            <Original text={tried.message} />
          </Note>
        )}
        <Refusal problem={problem} />
        <div class="btns">
          <button type="button" class="btn" onClick={closeDialog}>
            {t('Close', '关闭')}
          </button>
          <button class="btn go" disabled={isBusy || Boolean(channel && !people.length)}>
            {isBusy ? t('Sending …', '正在发送…') : t('Send a test', '发送测试')}
          </button>
        </div>
      </form>
    </Dialog>
  );
}
