// A program that runs `quorate dev` until its own input ends, which it also does when the test process is killed.
// Then it leaves neither the node nor its folder behind. Usage: guard FOLDER PROGRAM ARGUMENT…

import { spawn } from 'node:child_process';
import { rmSync } from 'node:fs';

const [folder = '', program = '', ...rest] = process.argv.slice(2);
const node = spawn(program, rest, { stdio: ['ignore', 'inherit', 'inherit'] });
const kill = () => node.kill('SIGKILL');

function end(): void {
  rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
  process.exit();
}

node.on('exit', end).on('error', error => {
  console.error(`${program} can't be run (${error.message}). Put quorate on the PATH, or its path into QUORATE_BIN.`);
  end();
});
process.stdin.on('close', kill).on('end', kill).resume();
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, kill);
