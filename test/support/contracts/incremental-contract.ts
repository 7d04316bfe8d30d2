import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { execFileSync } from 'node:child_process';
import type { StorageStep } from '../../../src/hostagent/storage/driver.ts';
import { fingerprintPairsFile } from '../../../src/hostagent/storage/transfer/refresh-files.ts';
import {
  toSnapshotCall,
  readOffer,
  type ReceiveVolumeRequest,
  type VolumeSource,
} from '../../../src/hostagent/storage/transfer/volume-transfer.ts';
import { createRandom } from '../../proof/random.ts';
import { openDiskBackups } from './disk-backups.ts';
import { describeScript, drawEdits, fillScript } from './random-edits.ts';
import { findDiskOf, useDisk } from './raw-disk-contract.ts';
import { runInVolume, sent, type TransferEnd } from './transfer-contract.ts';

const signal = new AbortController().signal;
const mib = 1024 ** 2;
const replica = 'default_replica_1';
const seed = Number(process.env['MUSTER_SEED'] ?? 1);
const nameSlot = (serial: number): string => `standby${serial % 2}_${sent}`;
const apply = ({ driver, pool }: TransferEnd, step: StorageStep) => driver.apply(pool, step, signal);
const describeVolume = (end: TransferEnd, volume = sent) => runInVolume(end, volume, describeScript);

async function createFilled(end: TransferEnd): Promise<void> {
  await apply(end, {
    action: 'createVolume',
    volume: { name: sent, from: { kind: 'nothing' }, sizeBytes: 128 * mib },
  });
  await runInVolume(end, sent, fillScript);
}

/** The snapshot's space is freed afterwards, so that the pool may reuse it, or write to it in place. */
async function takeSnapshot(end: TransferEnd, snapshot: string) {
  const place = { volume: sent, snapshot, isTracked: true } as const;
  await apply(end, { action: 'createSnapshot', ...place });
  return {
    ...place,
    async [Symbol.asyncDispose]() {
      await apply(end, { action: 'deleteSnapshot', ...place });
      if (end.driver.name === 'btrfs') await apply(end, { action: 'releaseSpace' });
    },
  };
}

/** That is how 0.5.0 recorded them. They cause one full comparison. */
async function writePairsAsText({ driver, pool }: TransferEnd, volume: string): Promise<void> {
  await runInVolume({ driver, pool }, volume, ':'); // attaches it
  const { volumes } = await driver.observe(pool, signal);
  const rootfs = volumes.find(({ name }) => name === volume)?.rootfs;
  assert(rootfs !== undefined);
  await writeFile(`${rootfs}/../${fingerprintPairsFile}`, `a ${'1'.repeat(32)} ${'2'.repeat(32)}\n`);
}

function openSource({ driver, pool }: TransferEnd, snapshot?: string) {
  const seen = { bytes: 0, isCompared: false };
  const source: VolumeSource = async function* (asked, until, input) {
    const call = snapshot === undefined ? asked : toSnapshotCall(asked, snapshot);
    seen.isCompared ||= 'isCompared' in call;
    for await (const chunk of driver.send(pool, { volume: sent, call, input }, until)) {
      seen.bytes += chunk.length;
      yield chunk;
    }
  };
  return { source, seen };
}

/** Returns the bytes that were sent. */
async function transfer(
  from: TransferEnd,
  to: TransferEnd,
  how: Partial<ReceiveVolumeRequest>,
  snapshot?: string,
) {
  const { source, seen } = openSource(from, snapshot);
  const offer = { ...(await readOffer(source, signal)), snapshots: [] };
  const reception = { volume: sent, tag: 'test', isChanging: false, ...how, source, offer };
  await to.driver.receive(to.pool, reception, signal, () => undefined);
  return seen.bytes;
}

/** Each incremental result must equal a full one. Both pools exist, and are empty before and afterwards. */
export function describeIncremental(
  title: string,
  here: () => TransferEnd,
  there: () => TransferEnd,
  rounds = 3,
): void {
  describe(`incremental copies on ${title}, with random changes`, () => {
    afterEach(async () => {
      for (const end of [here(), there()])
        for (const name of [sent, replica, nameSlot(0), nameSlot(1)])
          await apply(end, { action: 'deleteVolume', name });
    });
    if (title !== 'dir') describeBackups(here, there, rounds);
    if (title !== 'ceph') describeTransfers(here, there, rounds);
  });
}

function describeBackups(here: () => TransferEnd, there: () => TransferEnd, rounds: number): void {
  it('backs up the same files as a full backup, also after a restore and a move', async () => {
    const random = createRandom(seed);
    using backups = await openDiskBackups();
    let serial = 0;
    const check = async (end: TransferEnd, edits: string): Promise<number> => {
      await runInVolume(end, sent, edits);
      await using snapshot = await takeSnapshot(end, `s${(serial += 1)}`);
      const saved = await backups.save(end, snapshot);
      assert.equal(await backups.runInRestored(saved, describeScript), await describeVolume(end), edits);
      return (saved.restic?.pieces?.readBytes ?? Infinity) / saved.sizeBytes;
    };
    await createFilled(here());
    await apply(here(), { action: 'createSnapshot', volume: sent, snapshot: 'start' });
    assert.equal(await check(here(), ':'), 1);
    assert((await check(here(), 'echo changed 1<>large/nocow')) < 0.9, 'it read what had not changed');
    await apply(here(), { action: 'restoreSnapshot', volume: sent, snapshot: 'start' });
    await apply(here(), { action: 'deleteSnapshot', volume: sent, snapshot: 'start' });
    for (let round = 0; round < rounds; round += 1) await check(here(), drawEdits(random, 7));
    await transfer(here(), there(), {});
    await check(there(), drawEdits(random, 7));
  });

  it('backs up the same VM disk as a full backup, and reads only around the changes', async () => {
    const random = createRandom(seed);
    using backups = await openDiskBackups();
    const diskBytes = 48 * mib;
    const volume = {
      name: sent,
      from: { kind: 'nothing' },
      disk: { diskBytes },
      sizeBytes: 128 * mib,
    } as const;
    await apply(here(), { action: 'createVolume', volume });
    await apply(here(), { action: 'growDisk', name: sent, sizeBytes: diskBytes });
    await useDisk(here(), sent, 'write -P 1 0 40M');
    for (let round = 0; round < rounds; round += 1) {
      const range = (): string => `${4 * random.between(0, 11) * 1024 + 4 * random.between(0, 99)}k 2052k`;
      const edits = [
        `write -P ${round + 2} ${range()}`,
        `write -z -u ${range()}`,
        `discard ${4 * round}M 4M`,
      ];
      await useDisk(here(), sent, ...edits);
      await using snapshot = await takeSnapshot(here(), `s${round}`);
      const saved = await backups.save(here(), snapshot);
      const expected = execFileSync('sh', [
        '-c',
        'dd if="$0" iflag=direct bs=1M status=none | cksum',
        await findDiskOf(here(), sent),
      ]);
      assert.equal(await backups.runInRestored(saved, 'cksum <root.img'), expected.toString(), edits.join());
      if (round === 1) assert((saved.restic?.pieces?.readBytes ?? Infinity) < saved.sizeBytes - 4 * mib);
    }
  });
}

function describeTransfers(here: () => TransferEnd, there: () => TransferEnd, rounds: number): void {
  it('transfers incrementally for each standby sync, the move to the standby member and the move back', async () => {
    const random = createRandom(seed);
    const check = async (
      from: TransferEnd,
      to: TransferEnd,
      how: Partial<ReceiveVolumeRequest>,
    ): Promise<void> => {
      // rsync finds no renamed file.
      const edits = drawEdits(random, 7).replace(/^mv large.*/m, ':');
      await runInVolume(from, sent, edits);
      const bytes = await transfer(from, to, how);
      assert(bytes < 8 * mib, `${bytes} bytes for ${JSON.stringify(how)}`);
      assert.equal(await describeVolume(to, how.volume), await describeVolume(from), edits);
    };
    const basesOf = (serial: number) => [nameSlot(serial), nameSlot(serial + 1)];
    await createFilled(here());
    assert((await transfer(here(), there(), { volume: nameSlot(1), isRepeated: true })) > 20 * mib);
    for (let serial = 2; serial <= rounds; serial += 1) {
      const last = await describeVolume(here());
      await check(here(), there(), {
        volume: nameSlot(serial),
        bases: basesOf(serial - 1),
        isRepeated: true,
      });
      assert.equal(await describeVolume(there(), nameSlot(serial - 1)), last);
    }
    await check(here(), there(), { bases: basesOf(rounds), keepsBase: true });
    for (const name of basesOf(0)) await apply(there(), { action: 'deleteVolume', name });
    await apply(here(), { action: 'keepBase', volume: sent, to: nameSlot(1) });
    await apply(here(), { action: 'deleteVolume', name: sent });
    await apply(here(), { action: 'removeLeftovers' });
    await check(there(), here(), { bases: basesOf(1) });
    await check(there(), here(), { volume: nameSlot(1), bases: basesOf(0), isRepeated: true });
  });

  it('refreshes a copy in another cluster, also one that was changed there, or whose source was restored', async () => {
    const random = createRandom(seed);
    await createFilled(here());
    await apply(here(), { action: 'createSnapshot', volume: sent, snapshot: 'start' });
    await apply(there(), {
      action: 'createVolume',
      volume: { name: replica, from: { kind: 'nothing' }, sizeBytes: 128 * mib },
    });
    for (let round = 0; round <= rounds; round += 1) {
      if (round === 2) await apply(here(), { action: 'restoreSnapshot', volume: sent, snapshot: 'start' });
      if (round === rounds) await writePairsAsText(there(), replica);
      if (round % 2 === 1) await runInVolume(there(), replica, drawEdits(random, 4));
      const edits = drawEdits(random, round === 1 ? 3 : 7);
      await runInVolume(here(), sent, edits);
      await using snapshot = await takeSnapshot(here(), `s${round}`);
      const { source, seen } = openSource(here(), snapshot.snapshot);
      const place = { volume: replica, snapshot: 'fetched' };
      await apply(there(), {
        action: 'createSnapshot',
        ...place,
        from: { kind: 'foreign', source, isDisk: false },
      });
      await apply(there(), { action: 'restoreSnapshot', ...place });
      await apply(there(), { action: 'deleteSnapshot', ...place });
      assert.equal(await describeVolume(there(), replica), await describeVolume(here()), edits);
      if (round === 1) assert.equal(seen.isCompared, here().driver.name !== 'btrfs');
      if (round === rounds) assert(seen.isCompared);
    }
  });
}
