import { basename, dirname, join } from 'node:path';
import { HostError } from '../../../exec/host-error.ts';
import { withRevert } from '../../../exec/revert.ts';
import { receiveTree } from '../../../transfer/receive-tree.ts';
import { sendTree } from '../../../transfer/send-tree.ts';
import { unlessSaid } from '../ceph-tools.ts';
import type { PoolRef, StorageDriver } from '../../driver.ts';
import type { MountedTools } from '../../mounted/pool-work.ts';
import { volumesOf } from '../../pool-files.ts';
import { createTreeDriver } from '../../tree-driver.ts';
import { describeCephFuse, locateInCephfs } from './ceph-fuse.ts';
import { adaptFiles, createCephfsTrees, relinkSnapshots } from './cephfs-trees.ts';

/** Its ceph-fuse has died, or Ceph has turned it out. */
const brokenMount = /[Tt]ransport endpoint|connection abort/;
const missing = { exists: false, volumes: [], snapshots: [], images: [], hasLeftovers: false };

const mountScript = `
place=$1; shift
mountpoint -q -- "$place" && ls -U -- "$place" >/dev/null 2>&1 && exit
umount --lazy --no-canonicalize -- "$place" 2>/dev/null
mkdir -p -- "$place" && exec "$@" "$place"
`;
const unmountScript = 'umount --lazy --no-canonicalize -- "$1" 2>/dev/null; exec rm -df -- "$1"';

/** A pool of folders that every member has mounted. That mount is for managing them: each container has one of its own. */
export function createCephfsDriver({ directory, ...deps }: Omit<MountedTools, 'fileSystems'>): StorageDriver {
  const files = adaptFiles(deps.files);
  const tools = { ...deps, files, trees: createCephfsTrees(files) };
  const volumes = createTreeDriver(tools);
  const pathOf = ({ settings, source }: PoolRef): string => locateInCephfs(source, settings?.cephfs);
  const mounted = (pool: PoolRef): PoolRef => ({
    ...pool,
    source: join(directory, pool.name, basename(pathOf(pool))),
  });
  return {
    name: 'cephfs',
    defaultSource: (_directory, name) => name,
    observe: async (pool, signal) =>
      (await unlessSaid(brokenMount, volumes.observe(mounted(pool), signal))) ?? missing,
    measure: (pool, signal) => volumes.measure(mounted(pool), signal),
    pack: (pool, snapshot, signal) => volumes.pack(mounted(pool), snapshot, signal),
    send(pool, sending, signal) {
      const { call, volume } = sending;
      if (call.kind !== 'offer' && call.kind !== 'end' && call.snapshot === undefined)
        throw new HostError(
          'NotSupported',
          `sending ${volume}: of a volume on CephFS only snapshots are sent`,
        );
      return sendTree(tools, mounted(pool), sending, signal);
    },
    receive: (pool, reception, signal, tell) => receiveTree(tools, mounted(pool), reception, signal, tell),
    async apply(pool, step, signal, tell) {
      const place = join(directory, pool.name);
      const unmount = async () => {
        await files.run('sh', ['-c', unmountScript, 'unmount', place], signal);
      };
      if (['createPool', 'deletePool', 'openPool'].includes(step.action)) {
        const server = describeCephFuse(pool.settings?.cephfs, dirname(pathOf(pool)));
        await files.run('sh', ['-c', mountScript, 'mount', place, ...server], signal);
      }
      await withRevert((revert) => {
        if (step.action === 'createPool') revert.add(unmount);
        return volumes.apply(mounted(pool), step, signal, tell);
      });
      if (step.action === 'renameVolume')
        await relinkSnapshots(files, volumesOf(mounted(pool)), step.to, signal);
      if (step.action === 'closePool' || step.action === 'deletePool') await unmount();
      // What has been answered must not go with this member.
      else if (step.action !== 'openPool') await files.run('sync', ['--', volumesOf(mounted(pool))], signal);
    },
  };
}
