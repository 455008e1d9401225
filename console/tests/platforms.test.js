// A request goes through Feishu, DingTalk and WeCom, each a stand-in on another site than the console, while leaders are
// killed. The browser reaches the three nodes through a balancer, so no step may rest on what one node remembers.

import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, test } from 'node:test';
import { DingTalk } from './platforms/dingtalk.js';
import { Feishu } from './platforms/feishu.js';
import { HOUR } from './platforms/platform.js';
import { larkReads, needs, nodeSdk } from './platforms/sdks.js';
import { element, WeCom, xml } from './platforms/wecom.js';
import { balancer, cluster, end, sees, until } from './world.js';

after(end);

const PASSWORD = 'a long enough password';
const PURPOSE = '<b>Fair</b> [Köln](x) 展会';
const PROCESS = `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:quorate="https://quorate.dev/bpmn"
    xmlns:form="https://quorate.dev/form" targetNamespace="test">
  <process id="trip" name="Trip" isExecutable="true">
    <extensionElements>
      <quorate:policies number="TR-{seq:4}"/>
      <form:fields>
        <form:field name="purpose" label="Purpose" type="text"/><form:field name="bonus" label="Bonus" type="number"/>
      </form:fields>
    </extensionElements>
    <startEvent id="asked"/><sequenceFlow id="a" sourceRef="asked" targetRef="manager"/>
    <userTask id="manager" name="Manager"><extensionElements>
      <quorate:approval><quorate:participant leader="1"/></quorate:approval>
      <quorate:field name="bonus" access="hidden"/><quorate:field name="*" access="read"/>
    </extensionElements></userTask>
    <sequenceFlow id="b" sourceRef="manager" targetRef="director"/>
    <userTask id="director" name="Director"><extensionElements>
      <quorate:approval><quorate:participant leader="2"/></quorate:approval><quorate:field name="*" access="read"/>
    </extensionElements></userTask>
    <sequenceFlow id="c" sourceRef="director" targetRef="granted"/><endEvent id="granted"/>
  </process></definitions>`;

/** For each platform: its name, the labels of its setup, and a permission to take away, with the name that it gets. */
const PLATFORMS = [
  {
    Kind: Feishu,
    title: 'Feishu',
    labels: {
      app_id: 'App ID',
      secret: 'App Secret',
      callback_token: 'Verification Token',
      callback_key: 'Encrypt Key',
    },
    callback: 'Request URL',
    lacks: ['contact:user.department:readonly', 'contact:user.department:readonly'],
    crypto: agreesWithLark,
  },
  {
    Kind: DingTalk,
    title: 'DingTalk',
    labels: { corp_id: 'CorpId', app_id: 'Client ID', secret: 'Client Secret', card_template: 'Card template ID' },
    lacks: ['Card.Instance.Write', 'Card.Instance.Write'],
  },
  {
    Kind: WeCom,
    title: 'WeCom',
    labels: {
      corp_id: 'Company ID',
      app_id: 'AgentId',
      secret: 'Secret',
      callback_token: 'Token',
      callback_key: 'EncodingAESKey',
    },
    callback: 'URL',
    lacks: ['trusted_ip', 'IP'],
    crypto: agreesWithWeComCrypto,
  },
];

const button = (within, name) => within.getByRole('button', { name });
const cards = page => page.getByRole('article');
const sdk = needs('node');

for (const about of PLATFORMS)
  test(`${about.title}: sign in, approve on a card, kill leaders, and leave`, async t => {
    const world = await begin(t, about);
    await setUp(world);
    const desk = await world.open('/');
    await scan(world, desk);
    await sees(desk, 'You’re all caught up');
    // An open console keeps the processor busy.
    await Promise.all([world.admin, desk].map(it => it.goto('about:blank')));
    const phone = await approve(world);
    if (about.crypto)
      await t.test('the SDK and Quorate sign and decrypt alike', sdk, () => about.crypto(world.platform));
    await leave(world, desk, phone);
  });

async function begin(t, about) {
  const [platform, front] = [await new about.Kind().listen('127.0.0.2'), await balancer(t)];
  const settings = [
    `console.url = "${front.url}"`,
    'outbound.allow_networks = ["127.0.0.2/32"]',
    `apps.${platform.name}.url = "${platform.url}"`,
  ];
  t.after(() => Promise.all([platform.close(), ...front.nodes.map(it => it.kill())]));
  front.nodes = await cluster(3, { signsIn: true, settings, partitions: 1 });
  front.headers = front.nodes[0].headers;
  platform.set({ patience: 20 });
  await front.post('/v1/first-administrator', { person_id: 'admin', name: 'The admin', password: PASSWORD });
  await front.deploy(PROCESS);
  const open = (path, more) => front.open(t, path, { beside: platform.url, width: 700, height: 600, ...more });
  return { ...about, platform, front, open, ids: {}, admin: await open(`/chat-apps/${platform.name}`) };
}

async function setUp({ platform, front, admin, ids, labels, callback, lacks }) {
  const field = label => admin.getByLabel(new RegExp(`^${label} ?(required)?$`));
  await admin.getByLabel('Name').fill('admin');
  await admin.getByLabel('Password').fill(PASSWORD);
  await button(admin, 'Sign in').click();
  for (const [name, label] of Object.entries(labels)) await field(label).fill(platform.setup[name]);
  await button(admin, 'Save').click();
  await sees(admin, 'The platform lists 6 people');
  const redirect =
    platform.name === 'wecom'
      ? `http://${await field('Trusted domain').inputValue()}`
      : await field('Redirect URL').inputValue();
  await platform.connect({ redirect, callback: callback && (await field(callback).inputValue()) });

  platform.set({ missing: [lacks[0]] });
  await button(admin, 'Try each permission').click();
  await sees(admin, new RegExp(`Missing or not working: .*${lacks[1]}`));
  platform.set({ missing: [] });
  await button(admin, 'Try each permission').click();
  await sees(admin, 'All that was tried works.');
  assert.deepEqual(platform.messages, []);

  const synced = (await front.get('/v1/directory')).people.filter(it => it[platform.name]);
  await front.post('/v1/directory', { people: synced.map(it => ({ ...it, language: 'en' })) });
  for (const it of synced) ids[platform.people.find(one => platform.address(one) === it[platform.name]).id] = it.id;
}

async function scan({ title }, desk) {
  await desk.getByRole('link', { name: `Sign in with ${title}` }).click();
  await desk.getByRole('link', { name: 'Scan as Mia Meyer' }).click();
}

/** The platform's own client on a phone. `chatOf` signs a person in to it, and shows their chat once that has a card. */
async function client({ platform, open }) {
  const page = await open('about:blank', { userAgent: platform.client, width: 390 });
  let owner;
  page.chatOf = async id => {
    await until(`a card for ${id}`, () => platform.chat(id).length > 0);
    await page.goto(`${platform.url}/_/client?as=${(owner = id)}`);
  };
  if (!platform.requestAuthCode) return page;
  // This is what DingTalk's client on Android gives to every page.
  await page.exposeFunction('callClient', (method, asked) => platform[method](owner, asked));
  await page.addInitScript(() => {
    const bridge = (done, failed, _, method, asked) => window.callClient(method, asked).then(done, failed);
    window.nuva = { require: () => bridge };
  });
  return page;
}

const request = ({ front, ids }, id) =>
  front.post('/v1/instances', {
    definition_key: 'trip',
    request_id: randomUUID(),
    initiator: ids[id],
    variables: { purpose: PURPOSE, bonus: 777 },
  });

/** Waits until Quorate has nothing more to send. */
const allSent = ({ front }) =>
  until('all cards are sent', async () => (await front.get('/v1/dispatches')).dispatches.length === 0);

/** Kills the leader, and waits for the next. Returns the dead node. */
async function killLeader({ front }) {
  const leader = async () => (await front.get('/v1/cluster/status')).partitions[0].leader;
  const node = await until('a leader', async () => (id => front.nodes.find(it => it.id === id))(await leader()));
  await node.kill();
  await until('another leader', async () => ![node.id, null, undefined].includes(await leader()));
  return node;
}

/** Presses Approve until the card says that it counts. On a busy machine the first answer may be to try again. */
const press = page =>
  until('the approval counts', async () => {
    const approve = page.getByRole('button', { name: 'Approve', exact: true });
    if ((await approve.count()) > 0) await Promise.all([page.waitForEvent('load'), approve.click()]);
    return (await approve.count()) === 0 && /Approved/.test(await cards(page).innerText());
  });

async function approve(world) {
  const { platform, front, ids } = world;
  // The tokens that the nodes keep have expired.
  platform.pass(2 * HOUR);
  const started = await request(world, 'ann');
  const phone = await client(world);
  await phone.chatOf('mia');
  // Where a platform would read a tag, its bracket arrives in the wide form.
  const shown = (await cards(phone).innerText()).normalize('NFKC');
  for (const part of ['TR-0001', 'Ann Abel', PURPOSE]) assert(shown.includes(part), `${part} is not in ${shown}`);
  assert.doesNotMatch(shown, /777|\[markdown]/);
  await allSent(world);
  await (await killLeader(world)).start();

  // The platform has the director's card, and its sender dies before it hears so.
  const taken = platform.hold('dora').then(() => platform.calls.length);
  await press(phone);
  const before = await taken;
  const dead = await killLeader(world);
  platform.release();
  await allSent(world);
  const isSending = ({ route }) => /^POST .*(messages|createAndDeliver|send)$/.test(route);
  assert(platform.calls.slice(before).some(isSending), 'the next leader has sent the card again');
  assert.match((await platform.repeat()).says, /Approved|try again/);

  await phone.chatOf('dora');
  await sees(cards(phone), '777');
  await cards(phone).getByRole('link').first().click();
  await sees(phone, 'Then it ends');
  assert.equal(phone.url().split('#')[0], `${front.url}/instances/${started.instance_key}`);
  await phone.chatOf('dora');
  await press(phone);
  await until('the result', () => platform.chat('ann').length > 0);
  await dead.start();
  await allSent(world);
  assert.deepEqual(
    platform.messages.map(it => it.to.id),
    ['mia', 'dora', 'ann'],
  );
  assert.match(platform.chat('ann')[0].lines.join(), /Completed: Trip/);
  const { entries } = await front.get(`/v1/instances/${started.instance_key}/trace?page_size=500`);
  assert.deepEqual(
    entries.filter(it => it.kind === 'task.completed').map(it => it.operator),
    [ids.mia, ids.dora],
  );
  return phone;
}

async function leave(world, desk, phone) {
  const { platform, admin, front } = world;
  const { instance_key } = await request(world, 'bob');
  await until('her second card', () => platform.chat('mia').length === 2);
  platform.change('mia', { state: 'left' });
  await admin.goBack();
  await button(admin, 'Sync now').click();
  const handOver = button(admin, 'Hand over for Mia Meyer (1 task)');
  await handOver.waitFor();

  // Her session has ended, so her desk offers the sign-in again.
  await desk.goto('/');
  await scan(world, desk);
  await sees(desk, '不是本公司的成员');
  // Even if the platform vouches for her, the directory has the last word.
  platform.change('mia', { state: undefined });
  await desk.goto('/');
  await scan(world, desk);
  await sees(desk, 'is disabled, or has left');
  await phone.chatOf('mia');
  await button(phone, 'Approve').last().click();
  await phone.getByRole('status').waitFor();

  await handOver.click();
  await admin.getByRole('combobox', { name: 'Successor' }).fill('Fay');
  await admin.getByRole('option', { name: 'Fay Fox' }).click();
  await admin.getByRole('dialog').getByRole('button', { name: 'Hand over', exact: true }).click();
  await sees(admin, 'Fay Fox has taken over from Mia Meyer.');
  await until('her successor’s card', () => /TR-0002/.test(platform.chat('fay')[0]?.lines.join()));
  const { entries } = await front.get(`/v1/instances/${instance_key}/trace?page_size=500`);
  assert(!entries.some(it => it.kind === 'task.completed'));
}

/** Feishu's SDK only reads callbacks, so both read the same ones. */
async function agreesWithLark(feishu) {
  const { generateChallenge } = nodeSdk('@larksuiteoapi/node-sdk');
  const { callback_token: token, callback_key: encryptKey } = feishu.setup;
  for (let length = 1; length <= 16; length++) {
    const event = { type: 'url_verification', token, challenge: `验${'x'.repeat(length)}` };
    const sent = feishu.sealed(feishu.callbackUrl, event);
    const { challenge } = generateChallenge(JSON.parse(sent.body), { encryptKey });
    assert.deepEqual(JSON.parse((await feishu.send(sent)).body), challenge);
  }
  const { request: right } = feishu.lastClick;
  const changed = name => ({ ...right, headers: { ...right.headers, [name]: `${right.headers[name]}0` } });
  const other = feishu.callback(feishu.messages[0], {}, feishu.person('bob'));
  const all = [right, { ...right, body: other.body }, ...Object.keys(right.headers).slice(1).map(changed)];
  const verdicts = async it => [Boolean(await larkReads(feishu, it)), (await feishu.send(it)).status];
  assert.deepEqual(await Promise.all(all.map(verdicts)), [[true, 200], ...Array(4).fill([false, 401])]);
}

/** WeCom's own library makes the callbacks, with each length of padding, and reads the reply. */
async function agreesWithWeComCrypto(wecom) {
  const { encrypt, decrypt, getSignature } = nodeSdk('@wecom/crypto');
  const { callback_token: token, callback_key: key, corp_id } = wecom.setup;
  const send = (text, isEcho, receiver = corp_id) => {
    const [timestamp, nonce, sealed] = [String(Math.floor(Date.now() / 1000)), '4711', encrypt(key, text, receiver)];
    const query = { msg_signature: getSignature(token, timestamp, nonce, sealed), timestamp, nonce };
    const url = `${wecom.callbackUrl}?${new URLSearchParams(isEcho ? { ...query, echostr: sealed } : query)}`;
    return wecom.send({ url, body: isEcho ? undefined : xml({ ToUserName: corp_id, Encrypt: sealed }), waitMs: 5000 });
  };
  for (let length = 1; length <= 32; length++)
    assert.equal((await send('7'.repeat(length), true)).body, '7'.repeat(length));
  assert.equal((await send('7', true, 'wwanothercompany')).status, 401);
  const [card] = wecom.messages;
  const { body } = await send(wecom.event(card, card.card.button_list[0].key, card.to));
  const [sealed, signature, timestamp, nonce] = ['Encrypt', 'MsgSignature', 'TimeStamp', 'Nonce'].map(it =>
    element(body, it),
  );
  assert.equal(signature, getSignature(token, timestamp, nonce, sealed));
  const { id, message } = decrypt(key, sealed);
  assert.deepEqual([id, element(message, 'ToUserName')], [corp_id, wecom.address(card.to)]);
}
