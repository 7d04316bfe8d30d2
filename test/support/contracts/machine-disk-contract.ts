import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { StorageStep } from '../../../src/hostagent/storage/driver.ts';
import { fileSystemSizeForDiskFile } from '../../../src/hostagent/storage/file-system-size-for-disk-file.ts';
import { runInVolume, type TransferEnd } from './transfer-contract.ts';

const signal = new AbortController().signal;
const mib = 1024 ** 2;
const name = 'default_machine_1';
const digest = `sha256:${'2'.repeat(64)}`;
const first = { volume: name, snapshot: 'first' };

/** Read and written by QEMU's own block layer. The pool exists, and is empty before and afterwards. */
export function describeMachineDisk(title: string, open: () => TransferEnd): void {
  describe(`the disk of a VM on ${title}`, () => {
    const apply = (step: StorageStep) => open().driver.apply(open().pool, step, signal);
    // It fails where a read finds another pattern, or lies beyond the end.
    const use = (...orders: readonly string[]) =>
      runInVolume(
        open(),
        name,
        `qemu-io -f raw -d unmap ${orders.map((one) => `-c '${one}'`).join(' ')} root.img`,
      );

    it('is made from a qcow2, unless that is larger than its size', async () => {
      const directory = mkdtempSync(join(tmpdir(), 'muster-image-'));
      using _ = { [Symbol.dispose]: () => rmSync(directory, { recursive: true }) };
      const image = { path: join(directory, 'image.qcow2'), compression: 'disk' } as const;
      execFileSync('qemu-img', ['create', '-f', 'qcow2', image.path, '8M']);
      execFileSync('qemu-io', ['-c', 'write -P 1 1M 64k', image.path]);
      const sizeBytes = fileSystemSizeForDiskFile({ diskBytes: 8 * mib });
      const createWithin = (maxBytes: number) =>
        apply({
          action: 'createVolume',
          volume: { name, from: { kind: 'image', digest, image: { ...image, maxBytes } }, sizeBytes },
        });
      await assert.rejects(createWithin(4 * mib), /the size of the disk allows, namely 8.0MiB/);
      await createWithin(sizeBytes);
      await apply({ action: 'deleteVolume', name });
      // The pool may have cached the image by now.
      await assert.rejects(createWithin(4 * mib), /the size of the disk allows, namely 8.0MiB/);
      await createWithin(sizeBytes);
      assert.match(await use('read -P 1 1M 64k', 'length'), /^8 MiB$/m);
    });

    it('grows, and restores a snapshot', async () => {
      await apply({ action: 'growDisk', name, sizeBytes: 100 * mib });
      await use('read -P 0 99M 64k', 'write -P 2 99M 64k');
      await apply({ action: 'createSnapshot', ...first });
      await use('write -P 3 99M 64k', 'discard 1M 1M', 'read -P 0 1M 64k');
      await apply({ action: 'restoreSnapshot', ...first });
      assert.match(await use('read -P 1 1M 64k', 'read -P 2 99M 64k', 'length'), /^100 MiB$/m);
    });

    after(async () => {
      await apply({ action: 'deleteVolume', name });
      await apply({ action: 'deleteImage', digest });
    });
  });
}
