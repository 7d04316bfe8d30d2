import { isDeepStrictEqual } from 'node:util';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { operations, transfers, storageVolumes } from '../../api/generated/resources.ts';
import {
  findDisruptionClaim,
  findBackupRestoreClaim,
  claimRemovesInstance,
  isMoveClaim,
  type DisruptionClaim,
} from '../../api/instance/claim.ts';
import { findOwningSet } from '../../api/instance/instance-set.ts';
import { controllersGroup } from '../../api/names.ts';
import { findDeadlineMs } from '../../api/operation-deadline.ts';
import { findPendingTransferRestore } from '../../api/storage/disk-requests.ts';
import { longestDiskWorkMs } from '../../api/storage/disk-work.ts';
import { instancePrefix } from '../quota/prefixes.ts';
import { conflict } from '../registry/refusals.ts';
import type { AdmissionRule } from './admission-rule.ts';
import { viewStore, type StoreView } from './store-view.ts';

/** Refuses a request that cannot wait for the instance's claim, and keeps `status.claim` current in the same write. */
export const admitDisruptionClaim: AdmissionRule = (
  { kind, place, object, stored, user },
  { clock, store },
) => {
  if (kind.prefix !== instancePrefix || object === undefined || stored === undefined) return undefined;
  const before = stored as unknown as Instance; // validated before admission
  const after = object as unknown as Instance; // validated before admission
  if (before.metadata.deletionTimestamp !== undefined) return undefined;
  const held = findDisruptionClaim(before);
  const field = held && findRefusedField(before, after, held);
  if (held !== undefined && field !== undefined)
    throw conflict(kind, place.name, `spec.${field} cannot be set while it is claimed by ${held.holder}`);
  // Controllers skip this check, because a rollout reports and reverts a placement that strands a replica's volumes.
  const isRollout = user.groups.includes(controllersGroup);
  const problem = isRollout ? undefined : findStrandingMove(before, after, viewStore(store));
  if (problem !== undefined) throw conflict(kind, place.name, problem);

  const claim = findDisruptionClaim(after);
  const shown = after.status?.claim;
  const isShown = claim?.action === shown?.action && claim?.holder === shown?.holder;
  if (isShown || findBackupRestoreClaim(after) !== undefined) return undefined;
  const view = viewStore(store);
  const { claim: _shown, ...rest } = after.status ?? {};
  const status = claim === undefined ? rest : { ...rest, claim: publish(claim, after, view, clock.now()) };
  return { object: { ...object, status } };
};

/** A hold takes effect at once. A Transfer's restore would be lost with the instance, or erase what the holder writes. */
function findRefusedField(before: Instance, after: Instance, held: DisruptionClaim): string | undefined {
  const { hold } = before.spec;
  if (hold === undefined && after.spec.hold !== undefined) return 'hold';
  if (!claimRemovesInstance(held) && findBackupRestoreClaim(before) === undefined) return undefined;
  const restore = findPendingTransferRestore(after);
  // The Transfer that holds the copy delivers its disks.
  return hold === undefined && restore !== undefined && !isDeepStrictEqual(restore, before.spec.restore)
    ? 'restore'
    : undefined;
}

/** Finds a placement that would strand a replaced replica's volumes: it has no member yet, so no move takes them along. */
function findStrandingMove(before: Instance, after: Instance, view: StoreView): string | undefined {
  const target = after.spec.placement?.member;
  if (target === undefined || target === before.spec.placement?.member) return undefined;
  const owner = findOwningSet(before);
  if (owner === undefined || before.status?.member !== undefined) return undefined;
  const { namespace = '' } = before.metadata;
  const left = Object.values(after.spec.devices ?? {})
    .flatMap(({ disk }) =>
      disk?.volume === undefined ? [] : (view.get(storageVolumes, { namespace, name: disk.volume }) ?? []),
    )
    .find(({ status }) => status?.scope !== 'Cluster' && (status?.member ?? target) !== target);
  return (
    left &&
    `InstanceSet ${owner.name} has just created it; move it once it has a member, or move its volume ${left.metadata.name} to ${target} first`
  );
}

function publish(
  claim: DisruptionClaim,
  instance: Instance,
  view: StoreView,
  nowMs: number,
): DisruptionClaim {
  const { metadata, spec, status } = instance;
  const since = formatTimestamp(nowMs);
  if (isMoveClaim(claim)) return { ...claim, since, deadline: formatTimestamp(nowMs + longestDiskWorkMs) };
  if (claim.action === 'Transfer') {
    const transfer = view.list(transfers, metadata.namespace).find((one) => one.status?.run === spec.hold);
    return { ...claim, since, ...(transfer && { holder: `Transfer ${transfer.metadata.name}` }) };
  }
  const request = status?.operation?.action === claim.action ? status.operation : undefined;
  const operation = request && view.get(operations, { ...metadata, name: request.name });
  const deadlineMs = operation === undefined ? Infinity : findDeadlineMs(operation);
  return { ...claim, since, ...(Number.isFinite(deadlineMs) && { deadline: formatTimestamp(deadlineMs) }) };
}
