// What the tests of the console stand on: real servers, and a real browser.

import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { randomInt, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { pipeline } from 'node:stream';
import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import axe from 'axe-core';
import { chromium } from 'playwright-core';

export const ROOT = fileURLToPath(new URL('../..', import.meta.url));
export const PROGRAM =
  process.env.QUORATE_BIN ?? resolve(ROOT, process.env.CARGO_TARGET_DIR ?? 'target', 'debug/quorate');
const PATIENCE_MS = 30_000;
// The shell draws the same pages without building a window around each, which saves a quarter of the CPU time.
const FIND_BROWSER = 'command -v chromium-headless-shell || command -v chromium';
// The first two features of Chromium cost a second of work for each window. The rest are those that Playwright turns
// off, whose list this one replaces.
const UNWANTED = `WebUIOmniboxPopup WebUIOmniboxAimPopup AvoidUnnecessaryBeforeUnloadCheckSync
  DestroyProfileOnBrowserClose HttpsUpgrades HttpsFirstBalancedModeAutoEnable LensOverlay MediaRouter PaintHolding
  SuppressFullscreenFromUnfocusedView ThirdPartyStoragePartitioning AvoidCorsURLLoaderRestartOnRedirect
  TcpPortRandomizationWin OptimizationHints NetworkTimeServiceQuerying AimEnabled PreconnectToSearch
  msForceBrowserSignIn msEdgeUpdateLaunchServicesPreferredVersion`;

const [children, folders, ports] = [new Set(), [], new Set()];
let browser;

/** Ends the browser and all servers. */
export async function end() {
  await (await browser)?.close();
  await Promise.all([...children].map(kill));
  folders.splice(0).forEach(it => rmSync(it, { recursive: true, force: true }));
}
process.on('exit', () => children.forEach(it => it.kill('SIGKILL')));
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));

/** Waits until `probe` gives something. A probe that throws is tried again. */
export async function until(what, probe) {
  for (const end = Date.now() + PATIENCE_MS; ; await pause(50)) {
    let failure;
    const found = await (async () => probe())().catch(it => void (failure = it));
    if (found) return found;
    assert(Date.now() < end, `not in time: ${what}; ${failure ?? ''}`);
  }
}

export function folder() {
  folders.push(mkdtempSync(join(tmpdir(), 'quorate-console-')));
  return folders.at(-1);
}

/** A port outside the range for outgoing connections, so that it stays free while its node is down. */
function freePort() {
  return until('a free port', async () => {
    const port = randomInt(10_000, 32_000);
    // `quorate dev` also takes the second port above.
    for (const one of [port, port + 2]) {
      // A node that is yet to start, or is down, does not hold its ports.
      if (ports.has(one)) return null;
      ports.add(one);
      const held = createServer().listen(one, '127.0.0.1');
      await once(held, 'listening');
      await once(held.close(), 'close');
    }
    return port;
  });
}

function run(program, words) {
  const child = spawn(program, words, { stdio: ['ignore', 'pipe', 'pipe'] });
  child.printed = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', it => (child.printed += it));
  children.add(child.on('exit', () => children.delete(child)));
  return child;
}

async function kill(child) {
  if (children.has(child)) await Promise.all([once(child, 'exit'), child.kill('SIGKILL')]);
}

/** One node. */
class Server {
  headers = {};

  constructor(port, words, isReady) {
    Object.assign(this, { url: `http://127.0.0.1:${port}`, words, isReady });
  }

  async start() {
    this.child = run(PROGRAM, this.words);
    await until('the node is ready', () => this.isReady(this)).catch(it => assert.fail(`${it}\n${this.child.printed}`));
    this.isUp = true;
    return this;
  }

  kill() {
    this.isUp = false;
    return kill(this.child);
  }

  /**
   * Calls the API. A refusal is thrown. A text or a buffer is sent as it is. Leaders move in a new cluster and when a node
   * comes back, so a call that meets a move is repeated.
   */
  async call(method, path, body, type = 'application/json') {
    const sent = typeof body === 'string' || Buffer.isBuffer(body) ? body : JSON.stringify(body);
    const headers = { 'content-type': type, ...this.headers };
    for (const end = Date.now() + PATIENCE_MS; ; await pause(50)) {
      const signal = AbortSignal.timeout(PATIENCE_MS);
      const answer = await fetch(this.url + path, { method, headers, body: sent, signal });
      const reply = await answer.json();
      if (reply.code === 'UNAVAILABLE' && Date.now() < end) continue;
      assert(answer.ok, `${path}: ${reply.code} ${reply.detail} ${reply.findings?.map(it => it.message) ?? ''}`);
      return reply;
    }
  }

  get = path => this.call('GET', path);
  post = (path, body = {}) => this.call('POST', path, body);
  deploy = xml => this.call('POST', '/v1/definitions?resource=test.bpmn', xml, 'application/xml');

  /** Where the browser gets the pages. With QUORATE_CONSOLE=source they are built anew, not those in the program. */
  async pages() {
    if (process.env.QUORATE_CONSOLE !== 'source') return this.url;
    const child = (this.builder ??= run(process.execPath, [
      join(ROOT, 'console/build.js'),
      await freePort(),
      this.url,
    ]));
    return until('the pages are served', () => /http:\S+(?=\/\n)/.exec(child.printed)?.[0]);
  }

  /**
   * Opens a page as a person, for the length of a test. The test fails if the page throws, breaks its content policy, or
   * asks another server than this one and the one `beside` it.
   */
  async open(test, path, { user, language = 'en', theme = 'light', width = 1440, height = 900, ...more } = {}) {
    const { timezoneId, userAgent, beside } = more;
    const executablePath = process.env.CHROMIUM ?? execFileSync('sh', ['-c', FIND_BROWSER]).toString().trim();
    browser ??= chromium.launch({
      executablePath,
      args: ['--disable-gpu', `--disable-features=${UNWANTED.split(/\s+/)}`],
    });
    const [baseURL, faults] = [await this.pages(), []];
    const options = {
      baseURL,
      locale: language,
      timezoneId,
      userAgent,
      colorScheme: theme,
      viewport: { width, height },
      hasTouch: width < 640,
    };
    const context = await (await browser).newContext(options);
    context.setDefaultTimeout(PATIENCE_MS);
    if (user) await context.addInitScript(it => localStorage.getItem('user') ?? localStorage.setItem('user', it), user);
    const page = await context.newPage();
    page.on('pageerror', it => faults.push(it.stack));
    page.on('console', it => /Content Security Policy/.test(it.text()) && faults.push(it.text()));
    const isForeign = url => /^http/.test(url) && ![baseURL, beside ?? baseURL].some(it => url.startsWith(it));
    page.on('request', it => isForeign(it.url()) && faults.push(it.url()));
    test.after(async () => {
      await context.close();
      assert.deepEqual(faults, []);
    });
    await page.goto(path);
    return page;
  }
}

/** `quorate dev` with its invented company. */
export async function company(language = 'en') {
  const port = await freePort();
  const words = ['dev', '--data', folder(), '--port', port, '--lang', language];
  return new Server(port, words, it => it.child.printed.includes(`Console  ${it.url}/`)).start();
}

/** `quorate standalone` in a folder that is not there yet. */
export async function standalone() {
  const [port, data] = [await freePort(), join(folder(), 'data')];
  const words = ['standalone', '--data', data, '--port', port];
  return Object.assign(new Server(port, words, it => it.child.printed.includes('Console  ')), { data }).start();
}

/** Empty nodes of one cluster. If it `signsIn`, the calls of the test have the root token. `settings` are lines of TOML. */
export async function cluster(size, { signsIn = false, settings = [], partitions = 4, zones = [] } = {}) {
  const [home, token, nodes] = [folder(), randomUUID() + randomUUID(), []];
  for (let id = 1; id <= size; id++)
    nodes.push({ id, client: await freePort(), peer: await freePort(), admin: await freePort() });
  writeFileSync(join(home, 'root.token'), token, { mode: 0o600 });
  const peers = nodes.map(it => `{ id = ${it.id}, address = "127.0.0.1:${it.peer}" }`);
  const start = ({ id, client, peer, admin }) => {
    const file = join(home, `${id}.toml`);
    const lines = [
      `node = { id = ${id}, data = "${home}/${id}"${zones.length ? `, zone = "${zones[id - 1]}"` : ''} }`,
      `listen = { client = "127.0.0.1:${client}", peer = "127.0.0.1:${peer}", admin = "127.0.0.1:${admin}" }`,
      `cluster = { id = "console", partitions = ${partitions}, peers = [${peers}] }`,
      signsIn ? `access = { root_token_file = "${home}/root.token" }` : '',
      ...settings,
    ];
    writeFileSync(file, lines.join('\n'));
    const isReady = async () => (await fetch(`http://127.0.0.1:${admin}/health/ready`)).ok;
    const headers = signsIn ? { authorization: `Bearer ${token}` } : {};
    return Object.assign(new Server(client, ['server', '--config', file], isReady), { id, headers }).start();
  };
  return Promise.all(nodes.map(start));
}

/** One address for all its `nodes`, for the length of a test. Each connection goes to the next node that runs. */
export async function balancer(test) {
  let turn = 0;
  const listener = createServer(caller => {
    const running = front.nodes.filter(it => it.isUp);
    if (running.length === 0) return caller.destroy();
    const node = connect(new URL(running[turn++ % running.length].url).port, '127.0.0.1');
    pipeline(caller, node, caller, () => {});
  });
  await once(listener.listen(0, '127.0.0.1'), 'listening');
  test.after(() => void listener.close());
  const front = Object.assign(new Server(listener.address().port), { nodes: [] });
  return front;
}

/** A file of the invented company, in English. */
export const companyFile = name =>
  readFileSync(join(ROOT, 'node/demo/company', name), 'utf8').replace(/«(.*?)\|.*?»/g, '$1');

/** Waits until a text is on the page. */
export const sees = (within, text) => within.getByText(text).filter({ visible: true }).first().waitFor();

/** Fails if axe finds something serious on the page as it is now. */
export async function isAccessible(page) {
  // A button fades into its colour. Without motion, axe reads the colour that stays.
  await page.emulateMedia({ reducedMotion: 'reduce' });
  await page.evaluate(axe.source);
  const { violations } = await page.evaluate(() => axe.run({ resultTypes: ['violations'] }));
  const serious = violations.filter(it => ['serious', 'critical'].includes(it.impact));
  assert.deepEqual(
    serious.flatMap(it => it.nodes.map(node => `${it.id}: ${node.html} ${node.failureSummary}`)),
    [],
  );
}

/** The time for which the page's thread has worked in each task. Waiting for a processor is not part of it. */
export async function taskMs(page, act) {
  const browser = page.context().browser();
  await browser.startTracing(page, { categories: ['disabled-by-default-devtools.timeline'] });
  await act();
  const { traceEvents } = JSON.parse(await browser.stopTracing());
  const threads = traceEvents.filter(it => it.args?.name === 'CrRendererMain').map(it => `${it.pid} ${it.tid}`);
  return traceEvents
    .filter(it => it.name === 'RunTask' && it.tdur && threads.includes(`${it.pid} ${it.tid}`))
    .map(it => it.tdur / 1000);
}
