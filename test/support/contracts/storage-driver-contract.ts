import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isHostError } from '../../../src/hostagent/exec/host-error.ts';
import type {
  PoolRef,
  StorageDriver,
  StorageStep,
  VolumeImage,
  VolumeOrigin,
} from '../../../src/hostagent/storage/driver.ts';

export interface StorageWorld {
  readonly driver: StorageDriver;
  readonly pool: PoolRef;
  /** Holds `/bin/busybox`. */
  readonly image: VolumeImage;
  /** A simulated volume has neither the files of its image, nor owners. */
  readonly isSimulated?: boolean;
  /** Each pool has a directory named after its uid, so several can have one source. */
  readonly sharesSources?: boolean;
}

const signal = new AbortController().signal;
const digest = `sha256:${'0'.repeat(64)}`;
const web = 'default_web_1';
const nothing = { volumes: [], snapshots: [], images: [], hasLeftovers: false };

/** What every storage backend has to hold. The pool does not exist yet, and is gone at the end. */
export function describeStorageDriver(name: string, open: () => StorageWorld): void {
  describe(`${name} as a storage driver`, () => {
    const apply = (...steps: readonly StorageStep[]): Promise<void> =>
      steps.reduce(async (done, step) => {
        await done;
        await open().driver.apply(open().pool, step, signal);
      }, Promise.resolve());
    const observe = () => open().driver.observe(open().pool, signal);
    const names = async (): Promise<readonly string[]> =>
      (await observe()).volumes.map((volume) => volume.name);
    const createVolume = (volume = web, from?: VolumeOrigin): StorageStep => ({
      action: 'createVolume',
      volume: { name: volume, from: from ?? { kind: 'image', digest, image: open().image } },
    });
    const deleteVolume = (volume = web): StorageStep => ({ action: 'deleteVolume', name: volume });
    const isReal = (): boolean => open().isSimulated !== true;
    const find = async (volume: string, ...path: readonly string[]): Promise<string> => {
      const found = (await observe()).volumes.find((one) => one.name === volume);
      assert(found !== undefined, `there is no volume ${volume}`);
      if (found.isDetached === true) await apply({ action: 'attachVolume', name: volume });
      return join(found.rootfs, ...path);
    };
    /** Stands for what an instance keeps on its disk. */
    const write = async (volume: string, text: string): Promise<void> => {
      mkdirSync(await find(volume, 'etc'), { recursive: true });
      writeFileSync(await find(volume, 'etc', 'letter'), text);
    };
    const assertHolds = async (volume: string, text: string): Promise<void> => {
      const path = await find(volume, 'etc', 'letter');
      assert.equal(readFileSync(path, 'utf8'), text);
    };

    it('observes nothing before anything is created', async () => {
      assert.deepEqual(await observe(), { exists: false, ...nothing });
    });

    it('makes a pool idempotently', async () => {
      await apply({ action: 'createPool' }, { action: 'createPool' });
      assert.deepEqual(await observe(), { exists: true, ...nothing });
    });

    it('refuses the location of another pool', async () => {
      const { driver, pool, sharesSources = false } = open();
      const other = { ...pool, name: 'other', uid: 'other' };
      const creation = driver.apply(other, { action: 'createPool' }, signal);
      if (!sharesSources) return assert.rejects(creation, (error) => isHostError(error, 'InUse'));
      await creation;
      await driver.apply(other, { action: 'deletePool' }, signal);
      assert.equal((await observe()).exists, true);
    });

    it('makes a volume from an image idempotently', async () => {
      await apply(createVolume(), createVolume());
      if (isReal()) assert(existsSync(await find(web, 'bin', 'busybox')));
      assert.deepEqual(await names(), [web]);
    });

    it('creates an empty volume', async () => {
      await apply(createVolume('default_empty_1', { kind: 'nothing' }));
      assert(statSync(await find('default_empty_1')).isDirectory());
      await apply(deleteVolume('default_empty_1'));
    });

    it('leaves no volume if its creation fails', async () => {
      const image = { ...open().image, path: '/nonexistent' };
      await assert.rejects(
        apply(createVolume('default_broken_1', { kind: 'image', digest: `sha256:${'1'.repeat(64)}`, image })),
        (error) => isHostError(error),
      );
      assert.deepEqual([await names(), (await observe()).hasLeftovers], [[web], false]);
    });

    it('leaves no volume if its creation is aborted', async () => {
      const { driver, pool } = open();
      const late = 'default_late_1';
      const atOnce = new AbortController();
      const making = driver.apply(pool, createVolume(late), atOnce.signal);
      atOnce.abort();
      await assert.rejects(making);
      assert.deepEqual(await names(), [web]);
      // A clone may be done by then. Either way, the answer and the pool agree.
      const [{ status }] = await Promise.allSettled([
        driver.apply(pool, createVolume(late), AbortSignal.timeout(15)),
      ]);
      assert.deepEqual((await names()).toSorted(), status === 'fulfilled' ? [late, web] : [web]);
      if (status === 'fulfilled') await apply(deleteVolume(late));
    });

    it('does not mistake a volume that is being created for a leftover', async () => {
      const making = { isOver: false };
      const made = apply(createVolume('default_slow_1')).finally(() => {
        making.isOver = true;
      });
      while (!making.isOver) {
        await apply({ action: 'removeLeftovers' });
        await new Promise((resolve) => setImmediate(resolve));
      }
      await made;
      assert.deepEqual((await names()).toSorted(), ['default_slow_1', web]);
      await apply(deleteVolume('default_slow_1'));
    });

    it('refuses to delete a pool that is in use', async () => {
      await assert.rejects(apply({ action: 'deletePool' }), (error) => isHostError(error, 'InUse'));
      assert.deepEqual(await names(), [web]);
    });

    it('takes a snapshot idempotently', async () => {
      await write(web, 'before');
      const step = { action: 'createSnapshot', volume: web, snapshot: 'first' } as const;
      await apply(step);
      await write(web, 'after');
      await apply(step);
      const { snapshots, volumes } = await observe();
      assert.deepEqual(
        [snapshots, volumes.map((volume) => volume.name)],
        [[{ volume: web, snapshot: 'first' }], [web]],
      );
      await assertHolds(web, 'after');
    });

    it('makes volumes from a snapshot and from a volume, each with owners of its own', async () => {
      await apply(
        createVolume('default_past_1', { kind: 'snapshot', volume: web, snapshot: 'first' }),
        createVolume('default_twin_1', { kind: 'volume', volume: web }),
      );
      await assertHolds('default_past_1', 'before');
      await assertHolds('default_twin_1', 'after');
      if (isReal()) {
        const directories = [web, 'default_past_1', 'default_twin_1'].map((volume) => find(volume, '..'));
        const owners = (await Promise.all(directories)).map((directory) => statSync(directory).uid);
        assert.equal(new Set(owners).size, 3, `owners: ${owners.join(' ')}`);
      }
      await apply(deleteVolume('default_past_1'), deleteVolume('default_twin_1'));
    });

    it('snapshots, copies and restores a shared volume with the same file owners', async () => {
      const data = 'volume_default_data_1';
      const copy = 'volume_default_copy_1';
      const first = { volume: data, snapshot: 'first' };
      const create = (name: string, from: VolumeOrigin): StorageStep => ({
        action: 'createVolume',
        volume: { name, from, isShared: true },
      });
      await apply(create(data, { kind: 'nothing' }));
      await write(data, 'before');
      await apply({ action: 'createSnapshot', ...first });
      await write(data, 'after');
      await apply(create(copy, { kind: 'snapshot', ...first }), { action: 'restoreSnapshot', ...first });
      for (const volume of [data, copy]) {
        await assertHolds(volume, 'before');
        if (isReal()) {
          const found = await Promise.all(['..', '.', 'etc/letter'].map((path) => find(volume, path)));
          assert.deepEqual(
            found.map((path) => statSync(path).uid),
            [0, 0, 0],
          );
        }
      }
      await apply(deleteVolume(data), deleteVolume(copy));
    });

    it('restores a snapshot repeatedly', async () => {
      const step = { action: 'restoreSnapshot', volume: web, snapshot: 'first' } as const;
      for (const text of ['after', 'once more']) {
        await write(web, text);
        await apply(step);
        await assertHolds(web, 'before');
      }
      assert.equal((await observe()).hasLeftovers, false);
    });

    it('reports that there is no such snapshot, and leaves the volume alone', async () => {
      const step = { action: 'restoreSnapshot', volume: web, snapshot: 'never' } as const;
      await assert.rejects(apply(step), (error) => isHostError(error, 'NotFound'));
      await assertHolds(web, 'before');
    });

    it('rebuilds a volume beside its snapshots, and leaves it alone when that fails', async () => {
      const rebuild = (image: VolumeImage, of: string) =>
        apply({ action: 'rebuildVolume', volume: web, from: { kind: 'image', digest: of, image } });
      await assert.rejects(rebuild({ ...open().image, path: '/nonexistent' }, `sha256:${'1'.repeat(64)}`));
      await assertHolds(web, 'before');
      await rebuild(open().image, digest);
      assert(!existsSync(await find(web, 'etc', 'letter')));
      await apply({ action: 'restoreSnapshot', volume: web, snapshot: 'first' });
      await assertHolds(web, 'before');
    });

    it('keeps the content that a rebuild or a restore replaces, also if the step is repeated', async () => {
      const keepAs = 'default_web_kept';
      const again = 'default_web_again';
      const from = { kind: 'image', digest, image: open().image } as const;
      const rebuild = { action: 'rebuildVolume', volume: web, from, keepAs } as const;
      const restore = { action: 'restoreSnapshot', volume: web, snapshot: 'first', keepAs: again } as const;
      await apply(rebuild, rebuild, restore, restore);
      await assertHolds(keepAs, 'before');
      assert(!existsSync(await find(again, 'etc', 'letter')));
      await apply({ action: 'deleteVolume', name: keepAs }, { action: 'deleteVolume', name: again });
      await assertHolds(web, 'before');
      await apply({ action: 'restoreSnapshot', volume: web, snapshot: 'first' });
      assert.equal((await observe()).hasLeftovers, false);
    });

    it('renames a volume with its snapshots idempotently', async () => {
      const to = 'default_other_1';
      const step = { action: 'renameVolume', volume: web, to } as const;
      await apply(step, step);
      assert.deepEqual(
        [await names(), (await observe()).snapshots],
        [[to], [{ volume: to, snapshot: 'first' }]],
      );
      await assertHolds(to, 'before');
      await apply({ action: 'renameVolume', volume: to, to: web });
    });

    it('swaps two volumes by renaming, and leaves the snapshots with the name', async () => {
      const item = 'default_web_2';
      const former = 'default_web_3';
      // CephFS keeps snapshots inside their volume, so a swap is not used there.
      const leavesSnapshots = open().driver.name !== 'cephfs';
      await apply(createVolume(item));
      await write(item, 'other');
      const away = { action: 'renameVolume', volume: web, to: former, leavesSnapshots } as const;
      await apply(away, away, { action: 'renameVolume', volume: item, to: web });
      await assertHolds(web, 'other');
      await assertHolds(former, 'before');
      await apply(deleteVolume(former));
      if (!leavesSnapshots) return;
      const owner = statSync(await find(web, '..')).uid;
      await apply({ action: 'restoreSnapshot', volume: web, snapshot: 'first' });
      await assertHolds(web, 'before');
      assert.equal(statSync(await find(web, '..')).uid, owner);
    });

    it('measures a volume, and reports when the space of its deletion is released', async () => {
      const { driver, pool } = open();
      const large = 'default_large_1';
      const bytes = 24 * 1024 ** 2;
      const readUsed = async () => (
        await apply({ action: 'releaseSpace' }),
        (await driver.measure(pool, signal)).usedBytes
      );
      await apply(createVolume(large, { kind: 'nothing' }));
      writeFileSync(await find(large, 'data'), randomBytes(bytes), { flush: true });
      await apply({ action: 'detachVolume', name: large });
      const before = await readUsed();
      assert((await driver.measureVolume(pool, large, signal)) > 0.9 * bytes);
      await apply(deleteVolume(large));
      const freed = before - (await readUsed());
      // Such a pool shares its file system with other tests.
      const isAlone = isReal() && driver.name !== 'dir' && !pool.source.endsWith('.disks');
      assert(!isAlone || freed > 0.8 * bytes, `only ${freed} bytes were released`);
    });

    it('deletes a snapshot idempotently', async () => {
      const step = { action: 'deleteSnapshot', volume: web, snapshot: 'first' } as const;
      await apply(step, step);
      assert.deepEqual([(await observe()).snapshots, await names()], [[], [web]]);
    });

    it('deletes a volume with its snapshots idempotently', async () => {
      await apply(
        { action: 'createSnapshot', volume: web, snapshot: 'last' },
        deleteVolume(),
        deleteVolume(),
      );
      const { snapshots, volumes } = await observe();
      assert.deepEqual([snapshots, volumes], [[], []]);
    });

    it('deletes the pool idempotently', async () => {
      await apply({ action: 'deletePool' }, { action: 'deletePool' });
      assert.equal((await observe()).exists, false);
    });
  });
}
