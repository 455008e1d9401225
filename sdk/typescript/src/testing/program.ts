// Starts and ends the process of a development node.

import { spawn } from 'node:child_process';
import { mkdtemp, writeFile } from 'node:fs/promises';
import type { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const START_MS_MAX = 120_000;

export interface Running {
  address: string;
  stop(): Promise<void>;
}

export async function startProgram(program: string, config: string, env: Record<string, string>): Promise<Running> {
  const folder = await mkdtemp(join(tmpdir(), 'quorate-'));
  const [data, file] = [join(folder, 'data'), join(folder, 'quorate.toml')];
  await writeFile(file, config);
  const command = [program, 'dev', '--empty', '--port', '0', '--data', data, '--config', file];
  // In a group of its own, the guard outlives a signal to the group of the tests.
  const guard = spawn(process.execPath, [join(__dirname, 'guard.js'), folder, ...command], {
    detached: true,
    windowsHide: true,
    env: { ...process.env, ...env, NODE_OPTIONS: undefined },
  });
  const handles = [guard, ...([guard.stdin, guard.stdout, guard.stderr] as unknown as Socket[])];
  const ended = new Promise<void>(resolve => guard.on('close', () => resolve()).on('error', () => resolve()));
  const stop = () => {
    for (const it of handles) it.ref();
    guard.stdin.destroy();
    return ended;
  };
  let [said, timer] = ['', undefined as NodeJS.Timeout | undefined];
  try {
    const address = await new Promise<string>((resolve, reject) => {
      guard.stderr.on('data', chunk => (said += chunk));
      guard.stdout.on('data', chunk => {
        const found = /^REST +(\S+)\/v1\s/m.exec((said += chunk))?.[1];
        if (found) resolve(found);
      });
      void ended.then(() => reject(new Error(`quorate dev did not start: ${said.trim()}`)));
      timer = setTimeout(() => reject(new Error(`quorate dev was not ready in time: ${said.trim()}`)), START_MS_MAX);
    });
    // A test that forgets to stop the node must not hang.
    for (const it of handles) it.unref();
    return { address, stop };
  } catch (error) {
    await stop();
    throw error;
  } finally {
    clearTimeout(timer);
  }
}
