import { readFile, writeFile } from 'node:fs/promises';
import { availableParallelism } from 'node:os';
import path from 'node:path';

import { format, resolveConfig } from 'prettier';

import { formatFigure, formatMarkdownTable } from '../kit/markdown-table.ts';
import { sum, type Cost } from './measure-cost.ts';
import { run, type Results } from './site.ts';

const root = path.join(import.meta.dirname, '../..');
const keptFile = path.join(root, 'build/bench-data.json');
const pageFile = path.join(root, 'docs/benchmarks/data.md');
const none = Number.NaN;
const fleetBackup = 'backup after a change';
const fullCopies = ['first backup', 'restore', 'first transfer', 'first replication'];

type Row = readonly [what: string, values: readonly number[], target: number];

export async function writePage(latest: Results): Promise<void> {
  const kept = JSON.parse(await readFile(keptFile, 'utf8').catch(() => '{}')) as Partial<Results>; // written below
  const all = { costs: { ...kept.costs, ...latest.costs }, figures: { ...kept.figures, ...latest.figures } };
  await writeFile(keptFile, JSON.stringify(all));
  const restic = (await run('restic', 'version')).split(' ', 2).join(' ');
  await writeFile(
    pageFile,
    await format(describe(all, restic), { ...(await resolveConfig(pageFile)), parser: 'markdown' }),
  );
}

function listRows({ costs, figures }: Results): readonly Row[] {
  const time = (name: string): number => costs[name]?.seconds ?? none;
  const pause = (name: string): number => costs[name]?.pauseSeconds ?? none;
  const memory = (name: string): number => costs[name]?.daemonBytes ?? none;
  const both = (value: (disk: string) => number) => ['db', 'vm'].map(value);
  const besideRestic = (work: string) => (disk: string) =>
    time(`${disk}: ${work}`) / time(`${disk}: ${work}, restic`);
  const share = (work: string, pick: (cost: Cost) => number) =>
    both((disk) => {
      const cost = costs[`${disk}: ${work}`];
      return cost === undefined ? none : pick(cost) / (figures[`${disk}: bytes`] ?? none);
    });
  const ofData = (disk: string, figure: string): number =>
    (figures[`${disk}: ${figure}`] ?? none) / (figures[`${disk}: bytes`] ?? none);
  const largest = (name: string): number => costs[name]?.processBytes ?? none;
  const fleetGrowth = (pick: (name: string) => number): number =>
    pick(`fleet: ${fleetBackup}`) / pick(`a tenth of the fleet: ${fleetBackup}`);
  const read = (work: string) => share(work, ({ readBytes }) => Math.max(...readBytes));
  const sent = (work: string) => share(work, ({ sentBytes }) => sentBytes);
  const growth = (pick: (name: string) => number): number =>
    Math.max(...fullCopies.map((work) => pick(`large: ${work}`) / pick(`small: ${work}`)));
  return [
    ['backup after a 1% change: bytes read ÷ data', read('backup after 1%'), 0.08],
    ['the same: time ÷ restic with a parent', [besideRestic('backup after 1%')('db')], 1.2],
    ['the same for the VM', [none, besideRestic('backup after 1%')('vm')], 0.3],
    ['first backup: time ÷ restic', both(besideRestic('first backup')), 1.2],
    ['restore: time ÷ restic', both(besideRestic('restore')), 1],
    ['space that a restore needs ÷ data', both((disk) => ofData(disk, 'space')), 1.1],
    ['overwriting the VM after a 1% change: bytes fetched ÷ data', [none, ofData('vm', 'fetched')], 0.05],
    ['backup of the fleet: time ÷ a loop of restic', [besideRestic(fleetBackup)('fleet')], 0.8],
    ['ten times the instances: growth of the time', [fleetGrowth(time)], 12],
    ['the same: of the highest memory of any process', [fleetGrowth(largest)], 1.5],
    ['second standby copy: bytes sent ÷ data', sent('second standby copy'), 0.03],
    ['move to the standby member: bytes sent ÷ data', sent('move to the standby member'), 0.03],
    ['the way back: bytes sent ÷ data', sent('move back'), 0.03],
    ['Replicator refresh: bytes read by the busier side ÷ data', read('replication after 1%'), 0.1],
    ['first transfer: time ÷ LXD', [time('db: first transfer') / time('db: first transfer, LXD')], 0.8],
    [
      'move: pause in commits ÷ that of a restart after the same load',
      [pause('db: move under load') / pause('db: restart under load')],
      2.5,
    ],
    ['snapshot on `dir`: freeze ÷ time of `cp -a`', [pause('dir: snapshot') / time('dir: cp -a')], 0.15],
    ['standby copy every 10 s: highest age, s', [figures['db: age'] ?? none], 20],
    ['the same: longest pause in commits, s', [pause('db: a minute of standby copies')], 0.5],
    [
      '100 instances with a standby copy every minute: writes for each round',
      [figures['rounds: writes'] ?? none],
      6,
    ],
    ['ten times the data: highest growth of the time', [growth(time)], 12],
    ["the same: of musterd's memory", [growth(memory)], 1.5],
  ];
}

function describe(results: Results, restic: string): string {
  const { costs, figures } = results;
  const figure = (name: string, unit = 1): string => formatFigure((figures[name] ?? none) / unit);
  const megabytes = (bytes: number): string => (bytes / 1e6).toFixed(0);
  const targets = listRows(results).map(([what, values, target]) => [
    what,
    ...[values[0] ?? none, values[1] ?? none].map((value) =>
      Number.isNaN(value) ? '' : value.toPrecision(value < 1 ? 2 : 3),
    ),
    `${target}`,
    values.some((value) => value > target) || values.every(Number.isNaN) ? '**no**' : 'yes',
  ]);
  const measured = Object.entries(costs).map(([name, cost]) => [
    name,
    ...[
      cost.seconds.toFixed(1),
      cost.cpuSeconds.toFixed(1),
      megabytes(sum(cost.readBytes)),
      megabytes(cost.sentBytes),
    ],
    ...[cost.pauseSeconds?.toFixed(2) ?? '', megabytes(cost.daemonBytes), megabytes(cost.familyBytes)],
  ]);
  return `# Backups and copies of real data

Written by \`npm run bench:data\`, with ${restic}. All members, guests and peers share ${availableParallelism()} cores and one disk. Each figure is one measurement.

- **db** is a Debian container of ${figure('db: bytes', 1e6)} MB on btrfs. It has PostgreSQL with 1 GB from \`pgbench\`, and 100,000 files of 4,000 bytes.
  A "1% change" rewrites 1,000 of those files, chosen at random, while the database is idle. "Under load" is \`pgbench\` at 100 commits a second.
- **vm** is a stopped VM whose disk has ${figure('vm: bytes', 1e6)} MB from the host's \`/usr\`. A "1% change" overwrites ten random places.
- **dir** is the container in a \`dir\` pool on ext4, while 1% of its data is in ten files that are being written.
- The **fleet** has ${figure('fleet: containers')} stopped BusyBox containers on three members. A change writes 20 kB in each. The loop runs restic for one after the other, into one repository.
- The **100 instances** have no volumes, and are on three members with simulated drivers. At most ${figure('rounds: most in one second')} of their rounds began in the same second.
- **small** and **large** have ${figure('small: files')} and ${figure('large: files')} files, with ${figure('small: bytes', 1e6)} and ${figure('large: bytes', 1e6)} MB of random data.

${formatMarkdownTable(['result', 'container', 'VM', 'target', 'met'], targets)}

## Design limits

- **A VM's restore takes longer than \`restic restore\`.** It has a fixed start of about 1.5 s, and keeps only 1.5 cores busy: musterd's main thread hashes each blob and the whole disk, and writes the stream.
- **A later backup reads more than the changed files.** The metadata and those files are what "backup after 1%, restic" reads. Muster adds their neighbors in each piece, and the sample of 2%. The whole backup of the container takes 2 to 3 s longer than restic's.
- **A first transfer is bound by CPU time**, as LXD's is. Half of it is btrfs: see "btrfs send and receive alone". By the CPU times in \`/proc\`, a third is TLS and HTTP in the two daemons.
- **Writes can stall while btrfs frees deleted subvolumes.** Samples of \`/proc/PID/stack\` show PostgreSQL and \`btrfs-cleaner\` both waiting to reserve metadata.
  The standby copies are measured soon after moves that deleted whole disks, so their longest pause is between 0.1 and 2.5 s in different runs.
- **A move pauses for more than a restart.** The stop took ${figure('db: phase Stopping')} s, and the last pass ${figure('db: phase Finishing')} s. By the times of its processes, nearly all of that pass is \`btrfs send\` and \`btrfs receive\` of the pages that PostgreSQL writes at its shutdown, which no earlier pass can have.
  That pass takes 1.6 to 2.9 s in different runs, which gives ratios of 2.1 to 3.2. The rest is the start on the target.

## Measurements

The page cache is dropped first, except under load, for \`dir\` and for the fleet. A backup is the whole \`muster backup run\` to a local directory; neither it nor restic has anything to prune.
After the 1% change, the backups added ${figure('db: added', 1e6)} MB for the container and ${figure('vm: added', 1e6)} MB for the VM.
The space of a restore is the highest growth of the pool and the members' image stores. "restic dump alone" is why a restore does not use that command.
A move to or from the standby member includes the next standby copy. LXD and Incus move a container only while it is stopped.
CPU time is that of the machine, reads are those of the btrfs pools' devices, and memory is the highest RSS.

${formatMarkdownTable(['work', 's', 'CPU s', 'read MB', 'sent MB', 'pause s', 'daemon MB', 'with children'], measured)}
`;
}
