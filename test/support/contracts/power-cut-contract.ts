import assert from 'node:assert/strict';
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { findProcessesOf, sendSignal, waitUntilGone } from '../../../scripts/lab/processes.ts';
import type { StorageStep, VolumeImage, VolumeOrigin } from '../../../src/hostagent/storage/driver.ts';
import type { KilledWorld } from './killed-member.ts';

export interface PowerCutWorld extends Pick<KilledWorld, 'commands' | 'image' | 'openDriver' | 'pool'> {
  /** Discards all that has not reached the pool's storage, and leaves the pool closed. */
  readonly cutPower: () => unknown;
}

/** What each volume holds after the step: its letter, the size of its disk, or else whether it has the image's program. */
type Case = readonly [step: StorageStep, volumes: Readonly<Record<string, string>>, letterBefore?: string];

const { signal } = new AbortController();
const digest = `sha256:${'0'.repeat(64)}`;
const [web, copy, kept, empty] = [
  'default_web_1',
  'default_copy_1',
  'default_kept_1',
  'default_empty_1',
] as const;
const first = { volume: web, snapshot: 'first' };

/** The type makes a new step need a case, or a reason why it has none. Each case continues from the previous one. */
function listCases(image: VolumeImage): Readonly<Record<StorageStep['action'], readonly Case[] | string>> {
  const from = { kind: 'image', digest, image } as const;
  const create = (name: string, origin: VolumeOrigin): StorageStep => ({
    action: 'createVolume',
    volume: { name, from: origin },
  });
  return {
    createPool: [[{ action: 'createPool', sizeBytes: 1024 ** 3 }, {}]],
    createVolume: [
      [create(web, from), { [web]: 'image' }],
      [create(empty, { kind: 'nothing' }), { [empty]: 'nothing' }],
      [create(copy, { kind: 'volume', volume: web }), { [copy]: 'copied' }, 'copied'],
    ],
    growDisk: [[{ action: 'growDisk', name: empty, sizeBytes: 4_194_304 }, { [empty]: '4194304' }]],
    deleteVolume: [
      [{ action: 'deleteVolume', name: empty }, {}],
      [{ action: 'deleteVolume', name: copy }, {}],
    ],
    createSnapshot: [[{ action: 'createSnapshot', ...first }, {}, 'taken']],
    restoreSnapshot: [[{ action: 'restoreSnapshot', ...first }, { [web]: 'taken' }, 'later']],
    rebuildVolume: [
      [
        { action: 'rebuildVolume', volume: web, from, keepAs: kept },
        { [web]: 'image', [kept]: 'taken' },
      ],
    ],
    limitVolume: [[{ action: 'limitVolume', name: web, sizeBytes: 96 * 1024 ** 2 }, { [web]: 'image' }]],
    renameVolume: [[{ action: 'renameVolume', volume: web, to: copy }, { [copy]: 'image' }]],
    deleteSnapshot: [[{ action: 'deleteSnapshot', ...first, volume: copy }, {}]],
    deleteImage: [[{ action: 'deleteImage', digest }, { [copy]: 'image' }]],
    detachVolume: [[{ action: 'detachVolume', name: copy }, { [copy]: 'image' }]],
    attachVolume: 'follows every cut',
    openPool: 'follows every cut',
    removeLeftovers: 'follows every cut',
    keepBase: 'only renames the base of a later transfer, which sends everything if it has none',
    closePool: 'stores nothing',
    releaseSpace: 'stores nothing',
    deletePool: 'leaves no storage to cut',
  };
}

/** Cuts the power right after each step. The pool does not exist yet, and is gone at the end. */
export function describePowerCuts(name: string, open: () => PowerCutWorld): void {
  it(`${name} keeps the result of every step through a power cut`, async function () {
    this.timeout(20 * 60_000);
    const { commands, cutPower, image, openDriver, pool } = open();
    let driver = await openDriver(commands);
    const apply = (step: StorageStep) => driver.apply(pool, step, signal);
    const list = async () => {
      const { exists, images, snapshots, volumes } = await driver.observe(pool, signal);
      return [
        exists,
        ...images,
        ...volumes.map((one) => one.name),
        ...snapshots.map((one) => `${one.volume}@${one.snapshot}`),
      ]
        .map(String)
        .toSorted();
    };
    const attach = async (volume: string) => {
      await apply({ action: 'attachVolume', name: volume });
      return (await driver.observe(pool, signal)).volumes.find((one) => one.name === volume)?.rootfs ?? '';
    };
    for (const [step, volumes, letter] of Object.values(listCases(image)).flatMap((one) =>
      typeof one === 'string' ? [] : one,
    )) {
      if (letter !== undefined) writeFileSync(join(await attach(web), 'letter'), letter);
      await apply(step);
      const before = await list();
      await cutPower();
      driver = await openDriver(commands);
      await apply({ action: 'openPool' });
      await apply({ action: 'removeLeftovers' });
      assert.deepEqual(await list(), before, `the pool after ${step.action}`);
      for (const [volume, wanted] of Object.entries(volumes))
        assert.equal(readContent(await attach(volume)), wanted, `${volume} after ${step.action}`);
    }
    for (const volume of [copy, kept]) await apply({ action: 'deleteVolume', name: volume });
    await apply({ action: 'deletePool' });
  });
}

function readContent(rootfs: string): string {
  const sizeOf = (name: string) => statSync(join(rootfs, name), { throwIfNoEntry: false })?.size;
  assert(statSync(rootfs).isDirectory());
  if (sizeOf('letter') !== undefined) return readFileSync(join(rootfs, 'letter'), 'utf8');
  return `${sizeOf('root.img') ?? (sizeOf('bin/busybox') ? 'image' : 'nothing')}`;
}

/** Returns a script that keeps what has reached a pool's file so far, while `close` unmounts it and so writes the rest. */
export function cutFile(file: string, close: string): string {
  return `cp --sparse=always ${file} ${file}.cut && { ${close}; } && mv ${file}.cut ${file}`;
}

/** Returns a script that unmounts all below a directory. */
export function unmountBelow(directory: string): string {
  return `grep -o ' ${directory}/[^ ]*' /proc/mounts | sort -r | xargs -r umount`;
}

/** For a pool on a server: the member with this data directory loses its clients, with all that they have not sent. */
export async function killClients(dataDir: string): Promise<void> {
  for (const client of await findProcessesOf(dataDir)) {
    await sendSignal(client, 'SIGKILL');
    await waitUntilGone(client, 5_000);
  }
}
