import { HostError } from '../../../exec/host-error.ts';
import { withUndoOnFailure } from '../../../exec/undo-stack.ts';
import { receiveTree } from '../../transfer/receive-tree.ts';
import { sendTree } from '../../transfer/send-tree.ts';
import { flushStep } from '../../content/flush-step.ts';
import { waitForRelease } from '../../release-space.ts';
import { ignoreMatchingError } from '../ceph-tools.ts';
import type { PoolObservation, PoolRef, StorageDriver } from '../../driver.ts';
import type { MountedTools } from '../../mounted/pool-call-context.ts';
import { volumesOf } from '../../pool-files.ts';
import { createTreeDriver } from '../../tree-driver.ts';
import { adaptPoolFilesToCephfs, createCephfsTrees, relinkSnapshots } from './cephfs-trees.ts';
import { createPoolMounts } from './pool-mounts.ts';

/** The errors of a mount whose ceph-fuse has died, or has been evicted by Ceph. */
const brokenMount = /[Tt]ransport endpoint|connection abort/;
const missing = { exists: false, volumes: [], snapshots: [], images: [], hasLeftovers: false };

/** A pool of directories that every member has mounted. That mount is only for management: each instance has its own. */
export function createCephfsDriver({ directory, ...deps }: Omit<MountedTools, 'fileSystems'>): StorageDriver {
  const files = adaptPoolFilesToCephfs(deps.files);
  const tools = { ...deps, files, trees: createCephfsTrees(files) };
  const volumes = createTreeDriver(tools);
  const { inFiles: mounted, inSnapshots, mount, unmount } = createPoolMounts(files, directory);
  async function observe(pool: PoolRef, signal: AbortSignal): Promise<PoolObservation> {
    const found = await volumes.observe(mounted(pool), signal);
    return found.exists && (await files.list(inSnapshots(pool).source, signal)).length === 0
      ? missing
      : found;
  }
  return {
    name: 'cephfs',
    defaultSource: (_directory, name) => name,
    observe: async (pool, signal) =>
      (await ignoreMatchingError(brokenMount, observe(pool, signal))) ?? missing,
    measure: (pool, signal) => volumes.measure(mounted(pool), signal),
    measureVolume: (pool, ...rest) => volumes.measureVolume(mounted(pool), ...rest),
    pack: (pool, ...rest) => volumes.pack(mounted(pool), ...rest),
    send(pool, sending, signal) {
      const { call, volume } = sending;
      if (call.kind !== 'offer' && call.kind !== 'end' && call.snapshot === undefined)
        throw new HostError(
          'NotSupported',
          `sending ${volume}: a CephFS volume can be sent only as a snapshot`,
        );
      return sendTree(tools, mounted(pool), sending, signal);
    },
    receive: (pool, reception, signal, report) =>
      receiveTree(tools, mounted(pool), reception, signal, report),
    async apply(pool, step, signal, report) {
      if (step.action === 'releaseSpace')
        return waitForRelease({ ...deps, measure: () => volumes.measure(mounted(pool), signal) }, signal);
      if (['createPool', 'deletePool', 'openPool'].includes(step.action)) await mount(pool, signal);
      await withUndoOnFailure((revert) => {
        if (step.action === 'createPool') revert.add(() => unmount(pool, signal));
        return volumes.apply(mounted(pool), step, signal, report);
      });
      if (step.action === 'renameVolume') {
        await relinkSnapshots(files, volumesOf(mounted(pool)), step.to, signal);
        await flushStep(files, mounted(pool), step, signal);
      }
      if (step.action === 'closePool' || step.action === 'deletePool') await unmount(pool, signal);
    },
  };
}
