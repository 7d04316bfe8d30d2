import { spawn } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

import { isLxcfsRunning } from '../../src/base/lxcfs.ts';
import { endProcess, identifyProcess, isAlive, type ProcessIdentity } from './processes.ts';
import { runCommand, tryCommand } from './run-command.ts';

const startTimeoutMs = 20_000;
const stopGraceMs = 5_000;

/** Starts an lxcfs that outlives this process, unless one serves the mount point. Its log and PID file are beside that. */
export async function startLxcfs(mountPoint: string): Promise<void> {
  if (await isServing(mountPoint)) return;
  await stopLxcfs(mountPoint);
  await mkdir(mountPoint, { recursive: true });
  const log = openSync(`${mountPoint}.log`, 'w');
  const args = ['--foreground', '--enable-loadavg', `--pidfile=${mountPoint}.pid`, mountPoint];
  // By a shell, so that a missing program ends up in the log too.
  const child = spawn('sh', ['-c', 'exec lxcfs "$@"', 'sh', ...args], {
    detached: true,
    stdio: ['ignore', log, log],
  });
  closeSync(log);
  child.unref();
  const identity = await identifyProcess(child.pid ?? 0);
  if (identity !== undefined) await writeFile(`${mountPoint}.json`, JSON.stringify(identity));
  const readLastLine = async (): Promise<string> =>
    (await readFile(`${mountPoint}.log`, 'utf8')).trim().split('\n').at(-1) ?? '';
  const end = Date.now() + startTimeoutMs;
  while (identity !== undefined && Date.now() < end && (await isAlive(identity))) {
    if (await isServing(mountPoint)) return;
    if (isRefusing(await readLastLine())) break;
    await delay(50);
  }
  // Read before the stop, which logs lines of its own.
  const line = await readLastLine();
  await stopLxcfs(mountPoint);
  const cause = isRefusing(line) ? 'it serves no files where it may not inspect PID 1' : line;
  throw new Error(`lxcfs did not start: ${cause}`);
}

function isRefusing(logLine: string): boolean {
  return logLine.includes('restricted personality access');
}

function isServing(mountPoint: string): Promise<boolean> {
  return isLxcfsRunning(mountPoint, (program, args, timeoutMs) => runCommand(program, args, { timeoutMs }));
}

/** Also removes the mount of an lxcfs that was killed. */
export async function stopLxcfs(mountPoint: string): Promise<void> {
  const recorded = await readFile(`${mountPoint}.json`, 'utf8').catch(() => undefined);
  if (recorded !== undefined) await endProcess(JSON.parse(recorded) as ProcessIdentity, stopGraceMs); // written above
  await tryCommand('umount', ['--lazy', path.resolve(mountPoint)]);
  await rm(`${mountPoint}.json`, { force: true });
}
