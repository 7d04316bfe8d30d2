// `npm run bench:backup`: incremental backups beside restic alone [--megabytes 1000] [--samples 5] [--out FILE].
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { constants, mkdir, open, rm, stat, writeFile } from 'node:fs/promises';
import { availableParallelism, loadavg } from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import { runCommand } from '../scripts/lab/run-command.ts';
import { readFlags } from '../scripts/read-flags.ts';
import { runMuster } from '../test/support/clients/run-muster.ts';
import { startTestCluster } from '../test/support/cluster.ts';
import { applyImage, buildInstance, waitUntilReady } from '../test/support/workloads/instances.ts';
import { importMachineImage } from '../test/support/workloads/machines.ts';
import { formatMarkdownTable } from './kit/markdown-table.ts';
import { findFamily, sampleProcesses } from './kit/sample-processes.ts';
import { takeTurns } from './kit/take-turns.ts';

const flags = readFlags({
  megabytes: { type: 'string', default: '1000' },
  samples: { type: 'string', default: '5' },
  out: { type: 'string', default: 'docs/benchmarks/backup.md' },
});
const { O_CREAT, O_WRONLY } = constants;
const load = (loadavg()[0] ?? 0).toFixed(2);
const [megabytes, samples, megabyte] = [Number(flags.megabytes), Number(flags.samples), 1e6];
const cluster = await startTestCluster({ name: 'bbackup', subnet: 83, members: 1 });
await using _ = { [Symbol.asyncDispose]: () => cluster.remove() };
const member = cluster.lab.member(1);
const muster = (...words: readonly string[]): Promise<string> =>
  runMuster(cluster, words, { timeoutMs: 3_600_000 });
const run = (...[program = '', ...words]: readonly string[]): Promise<string> =>
  runCommand(program, words, { timeoutMs: 3_600_000 });
const place = path.join(cluster.directory, 'backups');
const measurePlace = async (): Promise<number> =>
  Number.parseInt(await run('du', '--bytes', '--summarize', place));
const format = (bytes: number): string => (bytes / megabyte).toFixed(0);

/** Real programs, libraries and text: the start of a tarball of this host's /usr. */
const sample = path.join(cluster.directory, 'usr.tar');
await run(
  'sh',
  '-c',
  `tar -c --sort=name -C /usr . 2>/dev/null | head -c ${megabytes * megabyte} >"$0"`,
  sample,
);
assert.equal((await stat(sample)).size, megabytes * megabyte, '/usr is too small; pass a lower --megabytes');

async function createData(disk: string, index: number): Promise<Buffer> {
  if (disk.includes('random')) return randomBytes(megabyte);
  await using file = await open(sample);
  return (await file.read(Buffer.alloc(megabyte), 0, megabyte, index * megabyte)).buffer;
}

interface Disk {
  /** What restic alone backs up. */
  readonly path: string;
  /** Replaces the start of this megabyte. */
  write(index: number, data: Buffer): Promise<void>;
}

async function createDisk(
  name: string,
  type: 'container' | 'virtual-machine',
  size = megabytes,
): Promise<Disk> {
  const isContainer = type === 'container';
  const root = {
    type: 'disk',
    disk: { path: '/', pool: 'cow', ...(!isContainer && { size: `${size + 1_000}MB` }) },
  } as const;
  await cluster.apply(
    buildInstance(name, {
      type,
      image: isContainer ? 'busybox' : 'guest',
      running: false,
      devices: { root },
    }),
  );
  await waitUntilReady(cluster, [name]);
  const pattern = ['-path', `*/default_${name}_*/rootfs`, '-not', '-path', '*@*'];
  const rootfs = (
    await run('find', path.join(member.dataDirectory, 'pools'), '-maxdepth', '5', ...pattern)
  ).trim();
  assert(rootfs !== '', `no disk of ${name}`);
  const { uid, gid } = await stat(rootfs);
  const disk: Disk = {
    path: rootfs,
    async write(index, data) {
      await using file = await open(
        path.join(rootfs, isContainer ? `file-${index}` : 'root.img'),
        O_CREAT | O_WRONLY,
      );
      await file.chown(uid, gid);
      // The VM's own partitions end before that.
      await file.write(data, 0, data.length, isContainer ? 0 : (900 + index) * megabyte);
    },
  };
  for (let index = 0; index < size; index += 1) await disk.write(index, await createData(name, index));
  await run('sync');
  await cluster.kubectl(['label', 'instance', name, `disk=${name}`]);
  return disk;
}

async function emptyPlace(): Promise<void> {
  await rm(place, { recursive: true, force: true });
  await mkdir(place);
  await run('sync');
}

/** Returns the bytes that it adds to the destination. */
async function backUp(label: string): Promise<number> {
  await muster('backup', 'set', 'bench', '--selector', `disk=${label}`);
  const before = await measurePlace();
  await muster('backup', 'run', 'bench');
  return (await measurePlace()) - before;
}

async function measureTimes(name: string, disk: Disk): Promise<readonly string[]> {
  const restic = (...words: readonly string[]) =>
    run('env', 'RESTIC_PASSWORD=bench', 'restic', '--no-cache', `--repo=${place}`, ...words);
  await muster('backup', 'set', 'bench', '--selector', `disk=${name}`);
  const sides = [
    () => muster('backup', 'run', 'bench'),
    () => restic('init').then(() => restic('backup', disk.path)),
  ];
  const times = await takeTurns(sides, Array.from({ length: samples }), async (side) => {
    // The member lists the last backup for its restore points.
    await sleep(2_000);
    await emptyPlace();
    // A snapshot is never in the page cache, so the files must not be either.
    await run(
      'find',
      disk.path,
      '-type',
      'f',
      '-exec',
      'dd',
      'if={}',
      'iflag=nocache',
      'count=0',
      'status=none',
      ';',
    );
    const startMs = performance.now();
    await side();
    return (performance.now() - startMs) / 1_000;
  });
  const [ours = 0, alone = 0] = times.map(
    (all) => all.toSorted((a, b) => a - b)[Math.floor(samples / 2)] ?? 0,
  );
  return [ours.toFixed(1), alone.toFixed(1), (ours / alone).toFixed(2)];
}

async function measureIncrements(name: string, disk: Disk): Promise<readonly string[]> {
  await emptyPlace();
  const first = await backUp(name);
  const cells = [format(first)];
  for (const places of [10, 100]) {
    for (let at = 0; at < places; at += 1) {
      const index = Math.floor((at * megabytes) / places);
      // Reversed data is new, and compresses about as well as the rest of the disk.
      const data = (await createData(name, (index + places) % megabytes)).reverse();
      await disk.write(index, data.subarray(0, (megabytes * megabyte) / 100 / places));
    }
    cells.push(`${((100 * (await backUp(name))) / first).toFixed(1)} %`);
  }
  return cells;
}

/** The peak of musterd with all its child processes, restic among them. */
async function measureMemory(name: string): Promise<number> {
  await emptyPlace();
  const { pid } = await cluster.pidOf(member);
  const peak = { bytes: 0, isDone: false };
  const done = backUp(name).finally(() => (peak.isDone = true));
  while (!peak.isDone) {
    await sleep(250);
    peak.bytes = Math.max(peak.bytes, (await sampleProcesses(await findFamily(pid))).pssBytes);
  }
  await done;
  return peak.bytes;
}

await applyImage(cluster);
await importMachineImage(cluster);
const pool = { driver: 'btrfs', size: `${15 * megabytes + 2_000}MB` };
await cluster.apply({
  apiVersion: 'muster.dev/v1alpha1',
  kind: 'StoragePool',
  metadata: { name: 'cow' },
  spec: pool,
});
await emptyPlace();
await muster('backup', 'create', 'bench', place, '--key-file', path.join(cluster.directory, 'backup.key'));
const rows: (readonly string[])[] = [];
for (const [name, type] of [
  ['container', 'container'],
  ['vm', 'virtual-machine'],
  ['random', 'virtual-machine'],
] as const) {
  console.error(`measuring a ${type}`);
  const disk = await createDisk(name, type);
  rows.push([
    { container: 'container', vm: 'VM', random: 'VM, random data' }[name],
    ...(await measureTimes(name, disk)),
    ...(await measureIncrements(name, disk)),
  ]);
  console.error(rows.at(-1));
}

console.error('measuring ten instances of one image');
await createDisk('base', 'container', megabytes / 5);
await muster('publish', 'base', '--alias', 'base');
const shared: number[] = [];
for (const count of [1, 10]) {
  for (let index = shared.length; index < count; index += 1) {
    await muster('launch', 'base', `copy-${index}`, '--storage', 'cow');
    await muster('exec', `copy-${index}`, '--', 'sh', '-c', 'hostname >/etc/hostname; date >/tmp/log');
    await cluster.kubectl(['label', 'instance', `copy-${index}`, 'disk=copies']);
  }
  await emptyPlace();
  shared.push(await backUp('copies'));
}

console.error('measuring memory');
await createDisk('large-random', 'virtual-machine', 10 * megabytes);
const [small, large] = [await measureMemory('random'), await measureMemory('large-random')];
const [one = 0, ten = 0] = shared;

const page = `# Backups

Written by \`npm run bench:backup\`; ${availableParallelism()} cores, load average ${load} at the start, ${(await run('restic', 'version')).split(' ', 2).join(' ')}.
One member with a btrfs pool writes to a local directory. Each disk has ${megabytes} MB of data from the host's \`/usr\`: a container in files of 1 MB, a VM in its raw disk.
Random data is the worst case, because all of it passes through musterd twice.

The first backup is timed as the whole \`muster backup run\`, which also saves and tests the store, saves the image, and reads back all that it writes.
"restic alone" is \`restic init\` and \`restic backup\` of the same files. Neither has them in the page cache. Times are the median of ${samples} runs in turns.
Then 1 % of the data is replaced with new data of the same kind, in 10 and in 100 evenly spaced places. The last columns show what the next backup adds, as a share of the first one.

${formatMarkdownTable(['disk', 'first, s', 'restic alone, s', 'ratio', 'first, MB', '1 % in 10 places', '1 % in 100 places'], rows)}

restic cuts a disk into chunks of about 1.5 MB, so each changed place costs at least one chunk.

- **One image.** With an image of ${megabytes / 5} MB, a backup of one running instance takes ${format(one)} MB, and of ten ${format(ten)} MB: ${(ten / one).toFixed(2)} times as much. Both include the compressed image itself.
- **Memory.** The peak PSS of musterd with its helpers and restic is ${format(small)} MB for the VM with random data, and ${format(large)} MB for one with ten times the data.
`;
await writeFile(flags.out, page);
console.log(page);
