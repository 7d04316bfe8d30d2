// Finds what tests have left on this machine.
import { randomInt } from 'node:crypto';
import { globSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import { listLoopDevices } from '../lab/loop-devices.ts';
import { root } from '../root.ts';

/** A run gives its processes this variable, with a value of its own. They inherit it, also where they daemonize. */
export const runVariable = 'MUSTER_TEST_RUN';

/** Returns a value that identifies one run, both as `runVariable` and as a resource limit. */
export function createMark(): string {
  return String(randomInt(2 ** 30, 2 ** 31));
}

/**
 * Returns the command that a run is started through. Muster clears the environment of what it starts, but such a process still
 * inherits the limit on file locks, which Linux reports and does not enforce.
 */
export function buildMarkCommand(mark: string): readonly string[] {
  return ['prlimit', `--locks=${mark}:`, '--'];
}

/** The kernel releases a loop device, and a daemon exits, a moment after its last user. */
const graceMs = 15_000;

/** A process may go away at any moment. */
function readIfPresent(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    return '';
  }
}

function hasMark(directory: string, mark: string): boolean {
  const variables = readIfPresent(`${directory}/environ`).split('\0');
  if (variables.includes(`${runVariable}=${mark}`)) return true;
  const limit = /^Max file locks +(\d+)/m.exec(readIfPresent(`${directory}/limits`))?.[1];
  // A zombie keeps its limits, but has exited.
  return limit === mark && readIfPresent(`${directory}/cmdline`) !== '';
}

export function listProcessesOf(mark: string): readonly string[] {
  return globSync('/proc/[0-9]*')
    .filter((one) => hasMark(one, mark))
    .map(
      (one) =>
        `process ${path.basename(one)}: ${readIfPresent(`${one}/cmdline`).replaceAll('\0', ' ').slice(0, 200)}`,
    );
}

/** These do not say which run made them. Network namespaces are among the mounts. */
export function listMountsAndLoopDevices(): readonly string[] {
  const directories = ['/tmp', '/var/tmp', '/run/netns', tmpdir(), root];
  const mounts = readIfPresent('/proc/self/mounts')
    .split('\n')
    .map((line) => line.split(' ')[1] ?? '')
    .filter((place) => directories.some((directory) => place.startsWith(`${directory}/`)));
  const loops = listLoopDevices().map(
    ({ device, file }) => `loop device ${path.basename(device)} on ${file}`,
  );
  return [...mounts.map((place) => `mount ${place}`), ...loops];
}

/** Returns what `list` still finds after a grace period. */
export async function findLasting(
  list: () => readonly string[],
  limitMs = graceMs,
): Promise<readonly string[]> {
  const endMs = performance.now() + limitMs;
  for (;;) {
    const found = list();
    if (found.length === 0 || performance.now() > endMs) return found;
    await sleep(250);
  }
}
