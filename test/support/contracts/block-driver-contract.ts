import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { isHostError } from '../../../src/hostagent/exec/host-error.ts';
import type { StorageStep } from '../../../src/hostagent/storage/driver.ts';
import { runInVolume, type TransferEnd } from './transfer-contract.ts';

const signal = new AbortController().signal;
const mib = 1024 ** 2;
const name = 'default_sized_1';
const first = { volume: name, snapshot: 'first' };

function mayGrowInUse(): boolean {
  const capSysResource = 1n << 24n;
  const [, rights = '0'] = /^CapEff:\s+(\w+)/m.exec(readFileSync('/proc/self/status', 'utf8')) ?? [];
  return (BigInt(`0x${rights}`) & capSysResource) !== 0n;
}

/** What holds where a volume is a disk. The pool exists, and is empty before and afterwards. */
export function describeBlockDriver(title: string, open: () => TransferEnd): void {
  describe(`${title} as a driver of disks`, () => {
    const apply = (step: StorageStep) => open().driver.apply(open().pool, step, signal);
    const observe = () => open().driver.observe(open().pool, signal);
    const find = async () => (await observe()).volumes[0] ?? assert.fail('there is no volume');
    const run = (script: string) => runInVolume(open(), name, script);
    const limit = (size: number) => apply({ action: 'limitVolume', name, sizeBytes: size * mib });
    const fill = (size: number) => run(`rm -f large; sync -f .; fallocate -l ${size}M large 2>&1 || :`);

    /** As a container does. */
    async function use(): Promise<Disposable> {
      const directory = mkdtempSync(join(tmpdir(), 'muster-user-'));
      execFileSync('mount', ['--bind', (await find()).rootfs, directory]);
      return {
        [Symbol.dispose]() {
          execFileSync('umount', [directory]);
          rmdirSync(directory);
        },
      };
    }

    it("enforces a volume's size, and grows it, online if the kernel supports that", async () => {
      await apply({
        action: 'createVolume',
        volume: { name, from: { kind: 'nothing' }, sizeBytes: 32 * mib },
      });
      await run('echo kept >letter');
      await apply({ action: 'createSnapshot', ...first });
      assert.match(await fill(40), /No space/);
      {
        using _ = await use();
        if (mayGrowInUse()) await limit(96);
        else await assert.rejects(limit(96), /waits until no running instance uses it/);
      }
      if (!mayGrowInUse()) await limit(96);
      assert.equal(await fill(40), '');
    });

    it('refuses to shrink, restore, detach or delete a volume that is in use', async () => {
      using _ = await use();
      for (const step of [
        { action: 'limitVolume', name, sizeBytes: 64 * mib },
        { action: 'restoreSnapshot', ...first },
        { action: 'detachVolume', name },
        { action: 'deleteVolume', name },
      ] as const)
        await assert.rejects(apply(step), (error) => isHostError(error, 'Busy'));
      assert.deepEqual([await run('ls'), (await observe()).snapshots], ['large\nletter\n', [first]]);
    });

    it('shrinks while unused, but not below its content', async () => {
      await assert.rejects(limit(32), /its data needs/);
      await run('rm large');
      await limit(32);
      assert.match(await fill(40), /No space/);
      assert.equal(await run('rm large; cat letter'), 'kept\n');
    });

    it('has nothing at its path while it is detached', async () => {
      await apply({ action: 'detachVolume', name });
      await apply({ action: 'detachVolume', name });
      const { rootfs, isDetached } = await find();
      assert.deepEqual([isDetached, existsSync(rootfs)], [true, false]);
      assert.equal(await run('cat letter'), 'kept\n');
    });

    it('packs a snapshot for two concurrent readers, and then unmounts it', async () => {
      const pack = async () =>
        buffer((await open().driver.pack?.(open().pool, first, signal)) ?? assert.fail());
      for (const input of await Promise.all([pack(), pack()]))
        assert.equal(execFileSync('tar', ['-xzO', './letter'], { input, encoding: 'utf8' }), 'kept\n');
      assert.equal((await observe()).hasLeftovers, false);
    });

    it('has space for all of a guest’s disk, and for its memory', async () => {
      await run('touch root.img');
      await apply({ action: 'growDisk', name, sizeBytes: 100 * mib });
      await run('fallocate -l 100M root.img');
      assert.match(await fill(200), /No space/);
      await open().driver.ensureSpace?.(
        open().pool,
        name,
        { diskBytes: 100 * mib, spareBytes: 200 * mib },
        signal,
      );
      assert.equal(await fill(290), '');
    });

    it("never makes a volume larger than requested, whatever the size of the image's disk", async () => {
      const measure = 'stat -f -c %b .';
      const blocks = await run(`rm large; truncate -s 600M root.img; ${measure}`);
      await assert.rejects(
        async () => open().driver.ensureSpace?.(open().pool, name, { diskBytes: 100 * mib }, signal),
        /it has 600.*set at least that size/,
      );
      assert.equal(await run(measure), blocks);
    });

    after(() => apply({ action: 'deleteVolume', name }));
  });
}
