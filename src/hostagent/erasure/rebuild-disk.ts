import type { Instance } from '../../api/generated/instance.ts';
import { withUnpackLimit } from '../storage/content/unpack-limit.ts';
import type { DiskRecord } from '../storage/instance-records.ts';
import type { BlockedResolution, InstanceParts } from '../instance/spec/resolve-instance.ts';
import type { InstanceDisks } from '../instance/disk/instance-disks.ts';
import { killForDiskReplacement, type RestoreDeps } from './restore-disk.ts';
import { explicitSizeOf, rootSizeOf } from '../instance/disk/root-size.ts';
import { readDiskRequests } from '../../api/storage/disk-requests.ts';

interface RebuildDeps extends RestoreDeps {
  readonly disks: Pick<InstanceDisks, 'changeSnapshot' | 'findImage'>;
}

interface RebuildOrder {
  readonly stored: Instance;
  readonly hostName: string;
  readonly volume: string;
  readonly known: DiskRecord;
  readonly parts: InstanceParts;
  /** Records the completed rebuild, before anything starts on the disk. */
  readonly remember: (disk: DiskRecord) => Promise<void>;
}

/** Whether a rebuild is due. Checks the host's disk record too, because the status may come from an older backup. */
export function isRebuildDue(stored: Instance, disk: Pick<DiskRecord, 'isMade' | 'rebuilt'>): boolean {
  const { rebuild } = readDiskRequests(stored);
  return (
    rebuild !== undefined && disk.isMade && rebuild !== disk.rebuilt && rebuild !== stored.status?.rebuilt
  );
}

export function findRebuildObstacle(parts: InstanceParts): BlockedResolution | undefined {
  if (parts.isProtectedFromDeletion !== true) return undefined;
  const message = 'security.protectedFromDeletion blocks the rebuild: unset it';
  return { kind: 'blocked', reason: 'ProtectedFromDeletion', message };
}

/** Replaces the instance's root disk with a new one from its image. The instance keeps running until the image is here. */
export async function rebuildDisk(
  deps: RebuildDeps,
  order: RebuildOrder,
  signal: AbortSignal,
): Promise<BlockedResolution | { readonly kind: 'preparing'; readonly progress: string }> {
  const { disks, events, wake } = deps;
  const { stored, hostName, volume, known, parts, remember } = order;
  const { image: name = '' } = stored.spec;
  const { rebuild } = readDiskRequests(stored);
  const obstacle = findRebuildObstacle(parts);
  if (obstacle !== undefined) return obstacle;
  const image = parts.imageDigest === undefined ? undefined : await disks.findImage(parts.imageDigest);
  if (image === undefined)
    return {
      kind: 'blocked',
      reason: 'ImageNotHere',
      message: `it will be rebuilt when image ${name} is on this member`,
    };
  const doing = `rebuilding it from image ${name}`;
  if (!(await killForDiskReplacement(deps, order, 'Rebuilding', doing, signal)))
    return { kind: 'preparing', progress: `${doing}: stopping it` };
  const { digest } = image;
  const file = { ...image.file, isTrusted: parts.isPrivileged };
  const from = withUnpackLimit({ kind: 'image', digest, image: file } as const, explicitSizeOf(parts));
  // The new disk has no limit yet, and may be in place even if the job fails.
  await remember({ ...known, sizeBytes: undefined });
  const place = { pool: known.pool, volume, sizeBytes: parts.rootBytes, links: { volumes: known.volumes } };
  const keeping = deps.trash.keepReplaced(stored, place, 'Rebuilt', digest);
  const progress = disks.changeSnapshot(
    known.pool,
    { action: 'rebuildVolume', volume, from, keepAs: keeping.keepAs },
    {
      doing,
      sizeBytes: rootSizeOf(parts),
      wake: () => wake(hostName),
      async after() {
        await keeping.record();
        // An automatic rebuild has no request value, but `rebuilt` must still change, to mark a standby copy as outdated.
        const rebuilt = rebuild ?? digest;
        await remember({ ...known, imageDigest: digest, sizeBytes: undefined, rebuilt, newFrom: 'image' });
        events.record(stored, 'Normal', 'Rebuilt', `rebuilt its root disk from image ${name}`);
      },
    },
  );
  return { kind: 'preparing', progress };
}
