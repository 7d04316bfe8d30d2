import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';

import { findProcessesIn } from '../../scripts/lab/processes.ts';
import type { LabMember } from '../../scripts/lab/spec.ts';
import { formatMarkdownTable } from '../kit/markdown-table.ts';
import type { MusterSystem } from '../systems/muster-system.ts';
import { discard, forEachAtOnce, namesOf, pools, warmUp } from '../systems/system.ts';

// What an operation sets off after its answer belongs to it.
const afterwardsMs = 2_500;
// Members also look at their host every so often, whatever happens: the round with the least is the one without that.
const rounds = 3;

/** What operations cost in programs started and in writes, which a busy machine does not change. */
export async function countPrograms(system: MusterSystem, image: string, isQuick: boolean): Promise<string> {
  const member = system.members.at(-1)?.name ?? '';
  const rows: string[][] = [];
  const names = namesOf('counted', rounds);
  const count = async (what: string, work: (name: string) => Promise<void>): Promise<void> => {
    const costs: Cost[] = [];
    for (const name of names) costs.push(await measureCost(system, () => work(name)));
    const [own = []] = costs.map((cost) => cost.own).toSorted((a, b) => a.length - b.length);
    const least = (field: 'others' | 'writes') => Math.min(...costs.map((cost) => cost[field]));
    console.log(`${what}: ${own.join(' ')}`);
    rows.push([what, ...[own.length, least('others'), least('writes')].map(String)]);
  };
  for (const pool of pools) await warmUp(system, { image, pool });
  await count('launch on dir', (name) => system.launch(name, { image, pool: 'dir', member }));
  await discard(system, names);
  const launch = { image, pool: 'btrfs' } as const;
  await count('launch on btrfs', (name) => system.launch(name, { ...launch, member }));
  await count('exec', (name) => system.exec(name));
  await count('stop', (name) => system.stop(name));
  await count('start', (name) => system.start(name));
  for (const name of names) await system.stop(name);
  await count('delete', (name) => system.delete(name));
  const others = namesOf('other', isQuick ? 6 : 60);
  await forEachAtOnce(others, 3, (name) => system.launch(name, launch));
  await count(`launch on btrfs beside ${others.length} others`, (name) =>
    system.launch(name, { ...launch, member }),
  );
  await discard(system, [...names, ...others]);
  return `Processes that members spawn for one operation, counted by strace as \`execve\`, excluding the container's own; and writes to the
store, including Events. Each is the minimum of ${rounds} rounds, because members also poll their hosts.

${formatMarkdownTable(['', 'processes on its member', 'on the others', 'writes'], rows)}`;
}

interface Cost {
  readonly own: readonly string[];
  readonly others: number;
  readonly writes: number;
}

async function measureCost(system: MusterSystem, work: () => Promise<void>): Promise<Cost> {
  const traces = await Promise.all(system.members.map(beginTrace));
  const revision = await system.readRevision();
  await work();
  await delay(afterwardsMs);
  const programs = await Promise.all(traces.map((end) => end()));
  const own = programs.pop() ?? [];
  return { own, others: programs.flat().length, writes: (await system.readRevision()) - revision };
}

/** Follows the member's command broker. What it answers ends that, and names the programs that were started. */
async function beginTrace(member: LabMember): Promise<() => Promise<readonly string[]>> {
  const args = [
    '-f',
    '-v',
    '--successful-only',
    '--trace=execve',
    '--signal=none',
    '-p',
    `${await findBroker(member)}`,
  ];
  const strace = spawn('strace', args, { stdio: ['ignore', 'ignore', 'pipe'] });
  const closed = once(strace, 'close');
  const programs: string[] = [];
  const lines = createInterface({ input: strace.stderr }).on('line', (line) => {
    const program = /execve\("([^"]+)"/.exec(line)?.[1];
    // liblxc puts that into the environment of whatever runs inside.
    if (program !== undefined && !line.includes('"container=lxc"')) programs.push(path.basename(program));
  });
  const [first] = (await once(lines, 'line')) as [string]; // what this event carries
  if (!first.endsWith('attached')) throw new Error(`following ${member.name}: ${first}`);
  return async () => {
    strace.kill();
    await closed;
    return programs;
  };
}

async function findBroker({ name, namespace }: LabMember): Promise<number> {
  for (const { pid } of await findProcessesIn(namespace)) {
    if ((await readFile(`/proc/${pid}/comm`, 'utf8').catch(() => '')) === 'muster-exec\n') return pid;
  }
  throw new Error(`${name} has no command broker`);
}
