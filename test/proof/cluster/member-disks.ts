import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, readFile, rename, rm, rmdir, statfs, truncate, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { spawn } from 'node:child_process';

import { runCommand, tryCommand } from '../../../scripts/lab/run-command.ts';
import { eventually } from '../../support/eventually.ts';

/** A small file system for each member, so that it can be filled and stopped without touching the machine's own. */
export interface MemberDisks {
  mount(member: string, directory: string): Promise<void>;
  unmount(directory: string): Promise<void>;
  /** Discards what the kernel has not written to the disk, and mounts the rest. Nothing may use the disk any more. */
  discardUnsynced(member: string, directory: string): Promise<void>;
  /** Takes all free space. */
  fill(directory: string): Promise<void>;
  free(directory: string): Promise<void>;
  /** Lets writes hang for `stallMs` out of every `periodMs`, until the answer is called. */
  slowDown(directory: string, stallMs: number, periodMs: number): () => Promise<void>;
  /** Whatever a killed run left frozen below a directory would hang whoever touches it. */
  thawAll(below: string): Promise<void>;
}

const usualDiskMiB = 256; // dqlite sets aside 8 MiB at a time; a member of these tests needs about 60
const ballast = 'ballast';

export function createMemberDisks(imageDirectory: string, diskMiB = usualDiskMiB): MemberDisks {
  const imageOf = (member: string): string => path.join(imageDirectory, `${member}.img`);
  return {
    async mount(member, directory) {
      const image = imageOf(member);
      await mkdir(imageDirectory, { recursive: true });
      await mkdir(directory, { recursive: true });
      // A new file: the last one may still be the disk of a mount that somebody uses.
      await rm(image, { force: true });
      await writeFile(image, '');
      await truncate(image, diskMiB * 1024 * 1024);
      await runCommand('mkfs.ext4', ['-q', '-m', '0', image]);
      await mountImage(image, directory);
      await rmdir(path.join(directory, 'lost+found'));
    },
    unmount,
    async discardUnsynced(member, directory) {
      const image = imageOf(member);
      const copy = `${image}.cut`;
      const canary = path.join(directory, 'unsynced');
      // A copy that overlaps a write may hold a state that the disk never had, so it is repeated.
      const unsynced = await eventually(`copy of the idle disk of ${member}`, 60_000, async () => {
        const before = await countWrites(directory);
        const text = randomUUID();
        await writeFile(canary, text);
        await runCommand('cp', ['--sparse=always', image, copy]);
        assert.equal(await countWrites(directory), before);
        return text;
      });
      // Unmounting writes everything, but only to the image that the copy replaces.
      await unmount(directory);
      await rename(copy, image);
      await mountImage(image, directory);
      const found = existsSync(canary) ? await readFile(canary, 'utf8') : '';
      assert.notEqual(found, unsynced, `an unsynced write survived on the disk of ${member}`);
    },
    async fill(directory) {
      const { bavail, bsize } = await statfs(directory);
      const file = path.join(directory, ballast);
      const sizes = [bavail * bsize, 1024 * 1024, 64 * 1024, 4 * 1024];
      // The members write meanwhile, so the last bytes are taken in ever smaller pieces.
      for (const [index, size] of sizes.entries()) {
        await tryCommand('fallocate', ['-l', String(size), `${file}-${index}`]);
      }
    },
    async free(directory) {
      await Promise.all(
        [0, 1, 2, 3].map((index) => rm(path.join(directory, `${ballast}-${index}`), { force: true })),
      );
    },
    slowDown(directory, stallMs, periodMs) {
      const pulse = setInterval(() => freezeFor(directory, stallMs), periodMs);
      freezeFor(directory, stallMs);
      return async () => {
        clearInterval(pulse);
        await tryCommand('fsfreeze', ['--unfreeze', directory]);
      };
    },
    async thawAll(below) {
      const mounts = (await readFile('/proc/self/mounts', 'utf8')).split('\n');
      // The members' own disks only: what is mounted in them may never answer.
      const mine = mounts
        .map((line) => line.split(' ')[1] ?? '')
        .filter((one) => path.dirname(one) === below);
      for (const directory of mine) await tryCommand('fsfreeze', ['--unfreeze', directory]);
    },
  };
}

/** Unmounting frees the loop device that this takes. */
async function mountImage(image: string, directory: string): Promise<void> {
  // By default, ext4 writes a file that replaces another even without fsync, which would hide a missing one.
  await runCommand('mount', ['-o', 'loop,noauto_da_alloc', image, directory]);
}

async function unmount(directory: string): Promise<void> {
  await runCommand('umount', ['-l', directory]);
}

/** The completed writes of the device that is mounted there. Fails while a request is in flight. */
async function countWrites(directory: string): Promise<number> {
  const device = await runCommand('mountpoint', ['--fs-devno', directory]);
  const fields = (await readFile(`/sys/dev/block/${device.trim()}/stat`, 'utf8')).trim().split(/\s+/);
  const writes = Number(fields[4]);
  const inFlight = Number(fields[8]);
  assert.equal(inFlight, 0, 'requests in flight');
  return writes;
}

/** A process of its own thaws it again, also when this one is killed meanwhile. */
function freezeFor(directory: string, stallMs: number): void {
  const script = 'fsfreeze --freeze "$0" && { sleep "$1"; fsfreeze --unfreeze "$0"; }';
  const args = ['-c', script, directory, String(stallMs / 1_000)];
  spawn('sh', args, { detached: true, stdio: 'ignore' }).unref();
}
