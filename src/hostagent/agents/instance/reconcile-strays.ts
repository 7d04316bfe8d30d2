import type { Instance } from '../../../api/generated/instance.ts';
import type { MemberStatusStray } from '../../../api/generated/member.ts';
import { instances as resource } from '../../../api/generated/resources.ts';
import type { ObjectName } from '../../../api/resource.ts';
import type { WorkResult } from '../../../runtime/work-queue.ts';
import { listStrayIdsToDiscard } from '../../../api/healing/strays.ts';
import { decideLeftoverCopyAction } from '../../move/decide-leftover-copy-action.ts';
import { mayBePausedByMove } from '../../move/paused-by-move.ts';
import { removeCopy } from '../../move/spare-disk.ts';
import { isUnusedByOtherMembers } from '../../storage/shared/find-orphans.ts';
import type { InstanceObservation } from '../../instance/driver.ts';
import type { RemovalScope } from '../../instance/disk/instance-disks.ts';
import { instanceFromRecord, type FoundRecord } from '../../storage/instance-records.ts';
import type { PickTools, PickInformers } from '../../instance/instance-tools.ts';
import { listInstanceIds } from '../../instance/strays/list-instance-ids.ts';
import { evaluateStray, type StrayVerdict } from '../../instance/strays/evaluate-stray.ts';
import { instanceHostName, volumeName } from '../../shared/instance-names.ts';
import { ownsContainer } from '../../instance/strays/owns-container.ts';
import { planRemoval } from '../../instance/plan.ts';
import { removeFromHost } from '../../erasure/remove-instance.ts';
import type { StrayList } from '../../instance/strays/stray-list.ts';
import { type TrashStrayDeps, findDisplacedDisk, trashStray } from './trash-stray.ts';

export type StrayDeps = TrashStrayDeps &
  PickTools<'logger'> &
  PickInformers<'members'> & { readonly strays: StrayList };

// The API may briefly be ahead of the cache.
const cacheRecheckMs = 500;
// Strays are polled, because no event signals that an instance is placed on another member, or that its name is reused.
const runningRecheckMs = 10_000;
const restingRecheckMs = 60_000;
const stopGraceMs = 30_000;

/**
 * Handles an instance that is not in the cache: its object was lost, it has moved, or the cache lags. Only the
 * API can confirm which, so nothing changes while the API is unreachable.
 */
export async function reconcileUnknownInstance(
  deps: StrayDeps,
  name: ObjectName,
  signal: AbortSignal,
): Promise<WorkResult | undefined> {
  const hostName = instanceHostName(name.namespace ?? 'default', name.name);
  if ((await findStrays(deps, hostName, undefined, signal)).length === 0) {
    deps.strays.set(hostName, []);
    return undefined;
  }
  const current = await deps.clusterApi.get(resource, name, signal);
  if (current?.status?.member === deps.memberName) return { recheckMs: cacheRecheckMs };
  const recheckMs = await reconcileStrays(deps, hostName, current, signal);
  return recheckMs === undefined ? undefined : { recheckMs };
}

/**
 * Handles everything under a name on this host, except the instance that is placed here. Returns the delay until
 * the next check, or undefined if there are no strays.
 */
export async function reconcileStrays(
  deps: StrayDeps,
  hostName: string,
  current: Instance | undefined,
  signal: AbortSignal,
): Promise<number | undefined> {
  // Regardless of any discard or deletion, a shared disk is kept while the cluster has an instance for it.
  const currentId = current && volumeName(hostName, current.metadata.uid ?? '');
  const placedId = current?.status?.member === deps.memberName ? currentId : undefined;
  const kept: MemberStatusStray[] = [];
  const waits: number[] = [];
  for (const found of await findStrays(deps, hostName, placedId, signal)) {
    const { reason, waitMs } = await settle(
      deps,
      { hostName, found, current, isCurrent: found.id === currentId },
      signal,
    );
    if (waitMs !== undefined) waits.push(waitMs);
    // Keep the stray in the Member's status until it is fully removed: dropping it also drops the user's discard annotation.
    if (reason !== undefined && waitMs !== undefined) kept.push(describeStray(hostName, found, reason));
  }
  deps.strays.set(hostName, kept);
  return waits.length === 0 ? undefined : Math.min(...waits);
}

interface StrayFacts {
  readonly hostName: string;
  readonly found: Stray;
  readonly current: Instance | undefined;
  readonly isCurrent: boolean;
}

/** Returns the delay until the next check while something is left, and its reason if that is to be reported. */
async function settle(
  deps: StrayDeps,
  { hostName, found, current, isCurrent }: StrayFacts,
  signal: AbortSignal,
): Promise<{ readonly reason?: MemberStatusStray['reason']; readonly waitMs: number | undefined }> {
  const facts = factsOf(deps, found);
  const stray = { ...found, isForAll: facts.isEnded && !isCurrent };
  const record = typeof found.record === 'object' ? found.record : undefined;
  const copy = record && decideLeftoverCopyAction(record, current, deps.memberName);
  if (copy === 'keep') return { waitMs: runningRecheckMs };
  const verdict = evaluateStray(facts, current);
  const { fate, reason } = verdict;
  const how = record && fate !== 'remove' ? await findDisplacedDisk(deps, record, current) : undefined;
  if (record !== undefined && how !== undefined) {
    const isStopped = (found.observed?.state ?? 'Stopped') === 'Stopped';
    if (isStopped || copy === 'remove') {
      try {
        // A disk that is renamed is reported only under its new name.
        return {
          ...(how.renameBy === undefined && { reason }),
          waitMs: await trashStray(deps, { record, current, how }, signal),
        };
      } catch (error) {
        signal.throwIfAborted();
        deps.logger.warn({ instance: found.id, err: error }, 'cannot move a stray to the trash yet');
        return { reason, waitMs: runningRecheckMs };
      }
    }
  }
  if (copy === 'remove') return { waitMs: await remove(deps, hostName, stray, signal) };
  return { reason, waitMs: await applyDecision(deps, hostName, stray, verdict, signal) };
}

interface Stray extends Partial<RemovalScope> {
  readonly id: string;
  readonly record: FoundRecord | undefined;
  /** The driver's observation, if the container or VM with this name is this stray. */
  readonly observed: InstanceObservation | undefined;
}

async function findStrays(
  deps: StrayDeps,
  hostName: string,
  placedId: string | undefined,
  signal: AbortSignal,
): Promise<readonly Stray[]> {
  const { disks, driver, records } = deps;
  const found: Stray[] = [];
  for (const id of await listInstanceIds(deps, hostName, signal)) {
    if (id === placedId) continue;
    const observed = await driver.observe(hostName, signal);
    const isOwner = await ownsContainer(records, observed, hostName, id);
    const record = await records.get(id);
    // This host recorded the instance, but never finished creating its disk.
    const isNothing =
      !isOwner && record !== 'unreadable' && record?.disk?.isMade === false && record.move === undefined;
    if (isNothing && !(await disks.listOf(hostName, signal)).includes(id)) await records.remove(id);
    else found.push({ id, record, observed: isOwner ? observed : undefined });
  }
  return found;
}

function factsOf({ informers, memberName }: StrayDeps, { id, record, observed }: Stray) {
  const known = record === 'unreadable' ? undefined : record;
  const isDiscarded = listStrayIdsToDiscard(informers.members.get(memberName)).includes(id);
  return {
    uid: known?.uid ?? (observed?.uid === '' ? undefined : observed?.uid),
    isDeleted: known?.isDeleted === true,
    isDiscarded,
    isEnded: isDiscarded || known?.isDeletedForAll === true,
  };
}

async function applyDecision(
  deps: StrayDeps,
  hostName: string,
  stray: Stray,
  { fate }: StrayVerdict,
  signal: AbortSignal,
): Promise<number | undefined> {
  const { observed } = stray;
  switch (fate) {
    case 'remove':
      return remove(deps, hostName, stray, signal);
    case 'stop':
      return (await stopHere(deps, stray, signal)) ?? restingRecheckMs;
    case 'keep':
      return observed === undefined || observed.state === 'Stopped' ? restingRecheckMs : runningRecheckMs;
  }
}

async function remove(
  deps: StrayDeps,
  hostName: string,
  { id, record, isForAll = false }: Stray,
  signal: AbortSignal,
): Promise<number | undefined> {
  const { logger, records } = deps;
  try {
    const waitMs =
      record === undefined || record === 'unreadable'
        ? await removeFromHost(
            deps,
            {
              hostName,
              id,
              isForAll,
              isUnusedByOtherMembers: isForAll && (await isUnusedByOtherMembers(deps, id, signal)),
            },
            signal,
          )
        : await removeCopy(deps, hostName, { ...record, isDeletedForAll: isForAll }, signal);
    if (waitMs !== undefined) return waitMs;
  } catch (error) {
    signal.throwIfAborted();
    // Not rethrown, so that another instance with this name, which may be placed here, is not blocked.
    logger.warn(
      { instance: id, err: error },
      'cannot remove the leftovers of a deleted or moved instance yet',
    );
    return restingRecheckMs;
  }
  if ((await records.get(id)) === undefined) {
    logger.info({ instance: id }, 'removed the leftovers of a deleted or moved instance');
  }
  return undefined;
}

/**
 * Stops a stray but keeps its data, which may be the only copy. It is rechecked until it has stopped, as it may
 * be rebooting.
 */
async function stopHere(
  { clock, driver, logger }: StrayDeps,
  { observed, record }: Stray,
  signal: AbortSignal,
): Promise<number | undefined> {
  if (observed === undefined || observed.state === 'Stopped') return undefined;
  const { steps, wait } = planRemoval(
    observed,
    mayBePausedByMove(observed, record) ? 0 : stopGraceMs,
    clock.now(),
  );
  if (steps.length > 0) {
    logger.warn({ instance: observed.name }, 'stopping an instance that is placed on another member');
  }
  for (const step of steps) await driver.apply(step, signal);
  return wait?.ms ?? cacheRecheckMs;
}

function describeStray(
  hostName: string,
  { id, record, observed }: Stray,
  reason: MemberStatusStray['reason'],
): MemberStatusStray {
  const [namespace = '', name = ''] = hostName.split('_');
  const state = observed === undefined ? 'Disk' : observed.state === 'Stopped' ? 'Stopped' : 'Running';
  const isKnown = record !== undefined && record !== 'unreadable';
  return {
    id,
    namespace,
    name,
    state,
    reason,
    ...(isKnown ? { manifest: JSON.stringify(instanceFromRecord(record)) } : {}),
  };
}
