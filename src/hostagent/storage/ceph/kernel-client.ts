import { join } from 'node:path';
import { listDirectory } from '../../exec/list-directory.ts';
import { readText } from '../../exec/read-text.ts';
import { listLoginArgs } from './ceph-login.ts';
import { commandTimeoutMs, wholeDiskTimeoutMs, type CephTools } from './ceph-tools.ts';
import type { RbdClient } from './rbd-client.ts';

const devices = '/sys/bus/rbd/devices';

export const kernelClient: RbdClient = {
  async find({ image, namespace }) {
    for (const number of await listDirectory(devices)) {
      // Read errors are ignored, because another RBD device may be unmapped while the devices are searched.
      const read = (name: string) => readText(join(devices, number, name)).catch(() => '');
      if ((await read('name')).trim() === image && (await read('pool_ns')).trim() === namespace)
        return `/dev/rbd${number}`;
    }
    return undefined;
  },
  isServing: () => Promise.resolve(true),
  async open({ image, rbd }) {
    return (await rbd(['map', image, '--options=noshare,noudev,ms_mode=prefer-crc'])).trim();
  },
  async resize({ image, rbd }, _device, sizeBytes) {
    await rbd(
      ['resize', '--no-progress', '--allow-shrink', `--size=${sizeBytes}B`, image],
      wholeDiskTimeoutMs,
    );
  },
  async close({ files, pool, signal }, device) {
    if (device === undefined) return;
    await files.run(
      'rbd',
      [...listLoginArgs(pool.settings?.ceph), 'unmap', '--options=noudev', device],
      signal,
      commandTimeoutMs,
    );
  },
};

export async function hasKernelClient({ files, signal }: CephTools): Promise<boolean> {
  return (await files.loadModule('rbd', signal)) !== 'missing';
}
