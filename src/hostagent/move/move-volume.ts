import { storageVolumes as resource } from '../../api/generated/resources.ts';
import type { StorageVolume, StorageVolumeStatusMove } from '../../api/generated/storage-volume.ts';
import { isVolumeMovingAlone } from '../../api/placement/move.ts';
import { keyOf } from '../../api/resource.ts';
import type { Informer } from '../../runtime/informer.ts';
import type { WorkResult } from '../../runtime/work-queue.ts';
import { commitDraft, type AgentTools } from '../shared/agent-tools.ts';
import type { InstanceDriver } from '../instance/driver.ts';
import type { InstanceDisks } from '../instance/disk/instance-disks.ts';
import type { IncomingMoveJobs } from '../shared/arrivals.ts';
import type { VolumeCopies } from './volume-copies.ts';
import { volumeIdOf } from '../shared/volume-id.ts';
import { listVolumeUsers } from '../volume/volume-users.ts';

export interface MoveVolumeDeps extends AgentTools {
  readonly arrivingVolumes: Pick<Informer<StorageVolume>, 'get'>;
  readonly arrivals: Pick<IncomingMoveJobs, 'drop' | 'ensure'>;
  readonly copies: Pick<VolumeCopies, 'receiveOne'>;
  readonly disks: Pick<InstanceDisks, 'isBusy'>;
  readonly instances: Pick<InstanceDriver, 'list' | 'observe'>;
  readonly wake: (key: string) => void;
}

const recheckMs = 1_000;

/**
 * The source's part of a move without an instance: lets the target start copying once nothing here uses or
 * changes the volume.
 */
export async function releaseVolume(
  deps: MoveVolumeDeps,
  stored: StorageVolume,
  path: string,
  signal: AbortSignal,
): Promise<WorkResult> {
  const isStill =
    stored.status?.move?.phase === 'Stopping' &&
    !deps.disks.isBusy(volumeIdOf(stored)) &&
    (await listVolumeUsers(deps.instances, path, signal)).length === 0;
  if (isStill) await report(deps, stored, { phase: 'Copying' }, signal);
  return { recheckMs };
}

/** The target's part: fetches the volume and reports the result. Cancels a copy that is no longer wanted. */
export async function fetchVolume(
  deps: MoveVolumeDeps,
  key: string,
  signal: AbortSignal,
): Promise<WorkResult | undefined> {
  const { arrivals, copies, memberName } = deps;
  const stored = deps.arrivingVolumes.get(key);
  const move = stored?.status?.move;
  // Prefixed, because instances use their bare keys.
  const arrival = `volume ${key}`;
  if (stored === undefined || !isVolumeMovingAlone(stored) || move?.phase !== 'Copying') {
    await arrivals.drop(arrival);
    return undefined;
  }
  const { kind, message = '' } = await arrivals.ensure(arrival, {
    id: move.attempt ?? '',
    namespace: stored.metadata.namespace ?? '',
    isLast: true,
    isLive: false,
    work: (notify, until) => copies.receiveOne(stored, { isLast: true, report: notify }, until),
    wake: () => deps.wake(keyOf(stored)),
    end: () => Promise.resolve(),
  });
  if (kind === 'working') return { recheckMs };
  const failure = { phase: 'Failed', message: `member ${memberName}: ${message}` } as const;
  await report(deps, stored, kind === 'done' ? { phase: 'Copied' } : failure, signal);
  return undefined;
}

async function report(
  deps: AgentTools,
  stored: StorageVolume,
  progress: Pick<StorageVolumeStatusMove, 'message' | 'phase'>,
  signal: AbortSignal,
): Promise<void> {
  const draft = structuredClone(stored);
  Object.assign(draft.status?.move ?? {}, progress);
  await commitDraft(deps, resource, stored, draft, signal);
}
