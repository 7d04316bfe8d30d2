import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import type { StorageStep, VolumeOrigin } from '../../../src/hostagent/storage/driver.ts';
import { findRawDevice } from '../../../src/hostagent/storage/raw/raw-device.ts';
import { fileSystemSizeForDiskFile } from '../../../src/hostagent/storage/file-system-size-for-disk-file.ts';
import {
  toSnapshotCall,
  endTransfer,
  readOffer,
  type ReceiveVolumeRequest,
  type VolumeOffer,
  type VolumeSource,
} from '../../../src/hostagent/storage/transfer/volume-transfer.ts';
import { runInVolume, type TransferEnd } from './transfer-contract.ts';

const signal = new AbortController().signal;
const mib = 1024 ** 2;
const name = 'default_raw_1';
const other = 'default_other_1';
const digest = `sha256:${'3'.repeat(64)}`;
const first = { volume: name, snapshot: 'first' };
const disk = { diskBytes: 8 * mib };

/** Returns the volume's device, or else its disk file. */
export async function findDiskOf(end: TransferEnd, volume: string): Promise<string> {
  const rootfs = (await runInVolume(end, volume, 'pwd')).trim();
  return (await findRawDevice(rootfs)) ?? join(rootfs, 'root.img');
}

/** Returns the disk's size in MiB. Fails where a read finds another pattern, or lies beyond the end. */
export async function useDisk(
  end: TransferEnd,
  volume: string,
  ...orders: readonly string[]
): Promise<number> {
  const words = [...orders, 'length'].flatMap((order) => ['-c', order]);
  const path = await findDiskOf(end, volume);
  const said = execFileSync('qemu-io', ['-f', 'raw', '-d', 'unmap', ...words, path], { encoding: 'utf8' });
  return Number(/^([\d.]+) MiB$/m.exec(said)?.[1]);
}

/** `open` is a pool of block devices, and `openFiles` one of directories. Both exist, and are empty before and afterwards. */
export function describeRawDisk(title: string, open: () => TransferEnd, openFiles: () => TransferEnd): void {
  describe(`a raw disk on ${title}`, () => {
    const apply = (step: StorageStep, { driver, pool } = open()) => driver.apply(pool, step, signal);
    const use = (volume: string, ...orders: readonly string[]) => useDisk(open(), volume, ...orders);
    const isRaw = async (volume: string) => (await findDiskOf(open(), volume)).startsWith('/dev/');
    const create = (volume: string, from: VolumeOrigin, space: typeof disk | undefined) =>
      apply({
        action: 'createVolume',
        volume: { name: volume, from, disk: space, sizeBytes: fileSystemSizeForDiskFile(disk) },
      });
    const remove = (volume: string, end = open()) => apply({ action: 'deleteVolume', name: volume }, end);
    const sourceOf =
      ({ driver, pool }: TransferEnd, volume: string): VolumeSource =>
      (call, until, input) =>
        driver.send(pool, { volume, call, input }, until);
    let directory: string;

    async function receive(
      to: TransferEnd,
      volume: string,
      source: VolumeSource,
      how: Partial<ReceiveVolumeRequest> = {},
      changes: Partial<VolumeOffer> = {},
    ): Promise<void> {
      const offer = { ...(await readOffer(source, signal)), ...changes };
      const reception = { volume, source, offer, tag: 'test', isChanging: false, ...how };
      await to.driver.receive(to.pool, reception, signal, () => undefined);
      if (!reception.isChanging) await endTransfer(source, 'test');
    }

    before(() => (directory = mkdtempSync(join(tmpdir(), 'muster-image-'))));

    it('is created from a qcow2, and is zeros elsewhere, also after it has grown', async () => {
      const image = { path: join(directory, 'image.qcow2'), compression: 'disk' } as const;
      execFileSync('qemu-img', ['create', '-f', 'qcow2', image.path, '7M']);
      execFileSync('qemu-io', ['-c', 'write -P 1 1M 4k', image.path]);
      await create(name, { kind: 'image', digest, image }, disk);
      assert(await isRaw(name));
      assert.equal(await use(name, 'read -P 0 0 1M', 'read -P 1 1M 4k', 'read -P 0 1028k 7164k'), 8);
      await open().driver.ensureSpace?.(open().pool, name, { diskBytes: 12 * mib, spareBytes: mib }, signal);
      assert.equal(await use(name, 'read -P 0 8M 4M', 'write -P 2 11M 1M'), 12);
      await assert.rejects(apply({ action: 'growDisk', name, sizeBytes: 8 * mib }), /cannot shrink/);
    });

    it('restores a snapshot with the files beside it, and is copied and renamed', async () => {
      await runInVolume(open(), name, 'echo first >uefi.vars');
      await apply({ action: 'createSnapshot', ...first });
      await apply({ action: 'growDisk', name, sizeBytes: 16 * mib });
      await use(name, 'write -P 3 11M 5M');
      await runInVolume(open(), name, 'echo second >uefi.vars');
      await apply({ action: 'restoreSnapshot', ...first, keepAs: other });
      assert.equal(await use(name, 'read -P 2 11M 1M'), 12);
      assert.equal(await use(other, 'read -P 3 11M 5M'), 16);
      assert.equal(await runInVolume(open(), other, 'cat uefi.vars'), 'second\n');
      await remove(other);
      await apply({ action: 'restoreSnapshot', ...first });
      await apply({ action: 'renameVolume', volume: name, to: other });
      await create(name, { kind: 'snapshot', ...first, volume: other }, disk);
      await use(other, 'write -P 4 11M 1M');
      await use(name, 'read -P 1 1M 4k', 'read -P 2 11M 1M');
      assert.equal(await runInVolume(open(), name, 'cat uefi.vars'), 'first\n');
      await remove(other);
    });

    it('is packed as a sparse root.img, from which a raw disk is created again', async () => {
      await apply({ action: 'createSnapshot', ...first });
      const path = join(directory, 'packed');
      for (const packing of ['stable', 'gzip'] as const) {
        const packed = await buffer(
          (await open().driver.pack?.(open().pool, first, signal, packing)) ?? assert.fail(),
        );
        assert(packed.length < 2 * mib, `${packed.length} bytes: zeros were packed`);
        writeFileSync(path, packed);
        const script = 'tar -xOf "$0" ./root.img | cmp - "$1"; tar -xOf "$0" ./uefi.vars';
        assert.equal(
          execFileSync('sh', ['-ec', script, path, await findDiskOf(open(), name)]).toString(),
          'first\n',
        );
      }
      const image = { path, compression: 'gzip', isBare: true, isData: true } as const;
      await create(other, { kind: 'image', digest, image }, disk);
      assert.deepEqual(
        [
          await isRaw(other),
          await use(other, 'read -P 2 11M 1M'),
          await runInVolume(open(), other, 'cat uefi.vars'),
        ],
        [true, 12, 'first\n'],
      );
      await remove(other);
    });

    it('is converted to a file when it is transferred to a dir pool in two passes', async () => {
      await use(name, 'write -P 5 4M 1M');
      await receive(openFiles(), name, sourceOf(open(), name), { isChanging: true });
      await use(name, 'write -z 4M 512k', 'write -P 6 6M 4k');
      await receive(openFiles(), name, sourceOf(open(), name));
      const reads = ['read -P 0 4M 512k', 'read -P 5 4608k 512k', 'read -P 6 6M 4k', 'read -P 2 11M 1M'];
      assert.equal(await useDisk(openFiles(), name, ...reads), 12);
      assert.equal(await runInVolume(openFiles(), name, 'cat uefi.vars; ls ..'), 'first\nrootfs\n');
    });

    it('is received as a raw disk with its snapshot, from a release that does not send the disk size', async () => {
      await receive(open(), other, sourceOf(openFiles(), name), { disk }, { fileBytes: undefined });
      assert.deepEqual(
        [await isRaw(other), await use(other, 'read -P 6 6M 4k', 'read -P 2 11M 1M')],
        [true, 12],
      );
      await apply({ action: 'restoreSnapshot', ...first, volume: other });
      assert.deepEqual(
        [await isRaw(other), await use(other, 'read -P 0 6M 4k', 'read -P 2 11M 1M')],
        [true, 12],
      );
      await remove(other);
    });

    it('receives a snapshot from another cluster, unless the snapshot is larger than the disk', async () => {
      const source: VolumeSource = (call, ...rest) =>
        sourceOf(openFiles(), name)(toSnapshotCall(call, 'first'), ...rest);
      const foreign = { volume: name, snapshot: 'foreign' };
      await apply({ action: 'createSnapshot', ...foreign, from: { kind: 'foreign', source, isDisk: true } });
      await apply({ action: 'restoreSnapshot', ...foreign });
      await use(name, 'read -P 0 4M 4M', 'read -P 2 11M 1M');
      await create(other, { kind: 'nothing' }, disk);
      await assert.rejects(
        apply({
          action: 'createSnapshot',
          ...foreign,
          volume: other,
          from: { kind: 'foreign', source, isDisk: true },
        }),
        /has 12.*set at least that size/,
      );
      await Promise.all([remove(other), remove(name), remove(name, openFiles())]);
    });

    it('is rebuilt raw, while a volume of the earlier layout keeps its file until it is copied', async () => {
      const image = { path: join(directory, 'image.qcow2'), compression: 'disk' } as const;
      const from = { kind: 'image', digest, image } as const;
      await create(name, from, undefined);
      await use(name, 'write -P 7 2M 4k');
      await apply({ action: 'createSnapshot', ...first });
      await apply({ action: 'rebuildVolume', volume: name, from });
      await apply({ action: 'growDisk', name, sizeBytes: 9 * mib });
      assert.deepEqual([await isRaw(name), await use(name, 'read -P 0 2M 4k')], [false, 9]);
      await receive(open(), other, sourceOf(open(), name), { disk });
      await apply({ action: 'growDisk', name: other, sizeBytes: 9 * mib });
      assert.deepEqual([await isRaw(other), await use(other, 'read -P 1 1M 4k')], [true, 12]);
      await apply({ action: 'restoreSnapshot', ...first, volume: other });
      await use(other, 'read -P 7 2M 4k');
      await apply({ action: 'rebuildVolume', volume: other, from });
      assert.deepEqual(
        [await isRaw(other), await use(other, 'read -P 0 2M 4k', 'read -P 1 1M 4k')],
        [true, 8],
      );
    });

    it('leaves nothing in the pool', async () => {
      for (const volume of [name, other]) await remove(volume);
      await apply({ action: 'deleteImage', digest });
      const { exists: _, ...found } = await open().driver.observe(open().pool, signal);
      assert.deepEqual(found, { volumes: [], snapshots: [], images: [], hasLeftovers: false });
    });

    after(async () => {
      rmSync(directory, { recursive: true });
      for (const volume of [name, other]) await remove(volume);
    });
  });
}
