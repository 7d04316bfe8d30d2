import { isDeepStrictEqual } from 'node:util';
import type { Instance } from '../../api/generated/instance.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { enterPhase } from '../../api/placement/move-phases.ts';
import { toMovingVolume, type Move } from '../../api/placement/move.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { Draft } from '../draft.ts';
import { endMove } from './end.ts';
import { findDiskMoveBlocker } from './find-disk-move-blocker.ts';
import type { MoveDeps } from './move-deps.ts';
import { isAwaitedByEvacuation } from './obstacles.ts';

export function startMove(draft: Draft<Instance>, asked: Move, deps: MoveDeps): void {
  const { listCarried, movesLive, nowMs } = deps;
  const { metadata, status } = draft;
  const volumes = listCarried(draft).map(toMovingVolume);
  const shared = deps.listShared(draft);
  const sharedVolumes = namesOf(shared);
  const pool = deps.findNewPool(draft);
  const diskBlocker = findDiskMoveBlocker(draft, {
    carried: volumes.map(({ name }) => name),
    shared,
    newPool: pool,
  });
  const isLive =
    !needsRestart(asked, diskBlocker) &&
    (status.state === 'Running' || status.state === 'Frozen') &&
    movesLive(draft);
  if (isLive && diskBlocker !== undefined) {
    const message = `${diskBlocker} cannot be moved live; unset migration.stateful to move it with a restart`;
    endMove(draft, asked, { result: 'Failed', message }, deps);
    return;
  }
  const { live: _before, volumes: _carried, sharedVolumes: _shared, ...desired } = asked;
  const isOnePass = isLive || asked.cold === true || status.state === 'Stopped';
  status.move = {
    ...enterPhase('controller', desired, isOnePass ? 'Stopping' : 'Copying'),
    ...(isLive ? { live: true } : {}),
    ...(volumes.length > 0 ? { volumes } : {}),
    ...(sharedVolumes.length > 0 ? { sharedVolumes } : {}),
    from: status.member,
    pool,
    // Each attempt gets a new ID, because the disk copy of an earlier attempt is outdated once the instance has run
    // again.
    attempt: metadata.resourceVersion,
    startedAt: asked.startedAt ?? formatTimestamp(nowMs()),
  };
}

/**
 * Restarts a move whose volumes or pool changed. Fails it if an evacuation is waiting:
 * a tenant could otherwise block that by editing the spec repeatedly.
 */
export function restartMove(draft: Draft<Instance>, current: Move, deps: MoveDeps): void {
  const message = 'its volumes or its pool were changed during the move';
  if (current.reason === 'Requested' && !isAwaitedByEvacuation(draft, deps)) startMove(draft, current, deps);
  else endMove(draft, current, { result: 'Failed', message }, deps);
}

/** Whether a volume was attached or detached during the move, or the target pool changed. */
export function haveDisksChanged(
  draft: Instance,
  { volumes = [], sharedVolumes = [], pool }: Move,
  { findNewPool, listCarried, listShared }: MoveDeps,
): boolean {
  return !isDeepStrictEqual(
    [volumes, sharedVolumes, pool],
    [listCarried(draft).map(toMovingVolume), namesOf(listShared(draft)), findNewPool(draft)],
  );
}

function namesOf(volumes: readonly StorageVolume[]): string[] {
  return volumes.map(({ metadata }) => metadata.name);
}

/**
 * Whether a move must restart the instance. An evacuation or a restore falls back to a cold move, because the
 * alternative is to stop the instance, which is a longer outage.
 */
function needsRestart({ cold, reason }: Move, diskBlocker: string | undefined): boolean {
  return cold === true || (diskBlocker !== undefined && (reason === 'Evacuation' || reason === 'Restore'));
}
