import { apiError, limitRequiredCause } from '../../api/api-error.ts';
import { backupLabel } from '../../api/cluster/backup.ts';
import { trashItems } from '../../api/generated/resources.ts';
import { controllersGroup, membersGroup } from '../../api/names.ts';
import type { WritableStore } from '../../consensus/store/writable-store.ts';
import type { User } from '../authn/user.ts';
import { type Write, type WriteResult, commitWrite } from '../registry/commit-write.ts';
import { forbiddenWrite, resourceDetails } from '../registry/refusals.ts';
import type { ResourceKind } from '../registry/resource-kind.ts';
import { eventPrefix, type NamespacedName, prefixOf } from '../registry/storage-key.ts';
import { encodeJson } from '../schema/encode-json.ts';
import { valueAt, type JsonObject } from '../../base/json-object.ts';
import { computeUsageChange, type CountedWrite, type UsageChange } from './evaluate-write.ts';
import { buildStatus, formatUse, type Quota, type QuotaLimit, type Quotas } from './quotas.ts';
import { imagePrefix, quotaPrefix, restrictionPrefix, snapshotPrefix } from './prefixes.ts';
import { findSourceDiskSize } from './origin-size.ts';
import { describeContact } from './describe-contact.ts';
import { abandonsRename, beginsRename } from './rename-allowance.ts';

interface QuotaDeps {
  readonly store: WritableStore;
  readonly quotas: Quotas;
}

interface ChargedWrite {
  readonly write: Write;
  readonly kind: ResourceKind;
  readonly place: NamespacedName;
  readonly user: User;
  readonly object: JsonObject;
  readonly stored?: CountedWrite['stored'];
}

// Each conflict means that another member's write succeeded, so only many members writing to one namespace reach this limit.
const maxAttempts = 100;

/**
 * Commits a write that increases a namespace's usage together with the quota's new status, on the condition that the quota
 * is unchanged. So no quota is exceeded, whichever members the writes come through. Writes that add nothing, and those in
 * namespaces without a quota, commit normally.
 */
export async function commitWithinQuotas(
  deps: QuotaDeps,
  charged: ChargedWrite,
  signal: AbortSignal,
): Promise<WriteResult> {
  const { write } = charged;
  const counted = countedWrite(charged);
  if (counted === undefined || deps.quotas.of(counted.place.namespace).length === 0) {
    return commitWrite(deps, write, signal);
  }
  const first = evaluate(deps, counted);
  if (first.refusal === undefined && first.companions.length === 0) return commitWrite(deps, write, signal);
  return deps.quotas.serially(counted.place.namespace, () => commitCounted(deps, { write, counted }, signal));
}

async function commitCounted(
  deps: QuotaDeps,
  { write, counted }: { readonly write: Write; readonly counted: CountedWrite },
  signal: AbortSignal,
): Promise<WriteResult> {
  for (let attempt = 1; ; attempt += 1) {
    const { refusal, companions, conditions } = evaluate(deps, counted);
    // Reject only after a read barrier, because a recent deletion through another member may not have arrived here.
    if (refusal !== undefined && attempt > 1) throw refusal;
    if (refusal === undefined) {
      const whole = {
        ...write,
        companions: [...(write.companions ?? []), ...companions],
        conditions: [...write.conditions, ...conditions],
      };
      const result = await commitWrite(deps, whole, signal);
      const isOutcounted = result.kind === 'conflict' && conditions.some(({ key }) => key === result.key);
      if (!isOutcounted) return result;
      if (attempt >= maxAttempts) throw crowded(counted);
    }
    await deps.store.readBarrier(signal);
  }
}

/** Returns undefined for writes that no quota may reject, such as host and controller reports on existing objects. */
function countedWrite({ write, kind, place, user, object, stored }: ChargedWrite): CountedWrite | undefined {
  const { namespace, name } = place;
  const { operation } = write;
  if (namespace === undefined || operation.kind !== 'put') return undefined;
  // Quotas and Restrictions are exempt, so that a tenant with a full quota cannot block changes to its limits.
  if (kind.prefix === quotaPrefix || kind.prefix === restrictionPrefix) return undefined;
  const isSystem = user.groups.includes(membersGroup) || user.groups.includes(controllersGroup);
  const counted = { kind, operation, object, place: { namespace, name }, ...(stored && { stored }) };
  if (!isSystem) return counted;
  if (stored === undefined) return isForTheCluster(kind, object) ? undefined : counted;
  return kind.prefix === imagePrefix ? { ...counted, isImageReport: true } : undefined;
}

/**
 * Whether a full quota must allow this object: an Event, a TrashItem, a snapshot that replaces another in a rename, or that
 * of a backup by a member of release 0.5.0, which does not mark it as temporary.
 */
function isForTheCluster({ prefix }: ResourceKind, object: JsonObject): boolean {
  if (prefix !== snapshotPrefix) return prefix === eventPrefix || prefix === prefixOf(trashItems);
  return (
    (valueAt(object, ['metadata', 'labels', backupLabel]) ?? valueAt(object, ['spec', 'renamedFrom'])) !==
    undefined
  );
}

interface Judgement {
  readonly refusal?: Error;
  /** The quotas with their new counts. */
  readonly companions: Write['operation'][];
  readonly conditions: Write['conditions'][number][];
}

interface Finding extends UsageChange {
  readonly limit: QuotaLimit;
}

function evaluate({ quotas, store }: QuotaDeps, write: CountedWrite): Judgement {
  const judgement: Judgement = { companions: [], conditions: [] };
  for (const quota of quotas.of(write.place.namespace)) {
    const findings = quota.limits.map((limit): Finding => {
      const found = { limit, ...computeUsageChange(limit.measure, write, quotas.usage) };
      const size = limit.measure.kind === 'storage' ? found.after - found.before : 0;
      return size > 0 && size < findSourceDiskSize(write, store, quotas.usage)
        ? { ...found, isShrunk: true }
        : found;
    });
    if (abandonsRename(write) && findings.some(({ before, limit }) => before > limit.hard)) {
      const problem = `exceeded quota: ${quota.name}: spec.renamedFrom cannot be changed now; delete this instance to cancel the rename`;
      return { ...judgement, refusal: forbiddenWrite(write.kind, write.place.name, problem) };
    }
    if (!findings.some(({ isCounted }) => isCounted)) continue;
    const { key, revision } = quota.entry;
    const problem = findProblem(quota, write, findings, beginsRename(write, store));
    if (problem !== undefined) {
      const whole = `${problem}; ${describeContact(store, key, quota.namespace)}`;
      const isUnlimited = findings.some((one) => one.isUnlimited);
      const cause = isUnlimited ? { reason: limitRequiredCause, message: problem } : undefined;
      return { ...judgement, refusal: forbiddenWrite(write.kind, write.place.name, whole, cause) };
    }
    const useAfter = new Map(findings.map(({ limit, after }) => [limit, after]));
    const status = buildStatus(quota.limits, (limit) => useAfter.get(limit) ?? 0);
    judgement.companions.push({
      kind: 'put',
      key,
      value: Buffer.from(encodeJson({ ...quota.object, status })),
    });
    judgement.conditions.push({ key, revision });
  }
  return judgement;
}

function findProblem(
  quota: Quota,
  { place }: CountedWrite,
  findings: readonly Finding[],
  isRename: boolean,
): string | undefined {
  const unlimited = findings.filter(({ isUnlimited }) => isUnlimited);
  const exceeded = findings
    .filter(({ after, before, limit }) => after > before && after > limit.hard)
    .filter(({ before, limit }) => !isRename || before > limit.hard || limit.measure.kind === 'bytes');
  if (unlimited.length > 0) return describeUnlimited(quota, place.name, unlimited);
  if (findings.some(({ isShrunk }) => isShrunk === true))
    return `failed quota: ${quota.name}: a disk cannot shrink under requests.storage, because it may hold more than its new size; copy its data to a smaller one`;
  if (exceeded.length === 0) return undefined;
  const say = (textOf: (finding: Finding) => string): string =>
    exceeded.map((finding) => `${finding.limit.name}=${textOf(finding)}`).join(',');
  return (
    `exceeded quota: ${quota.name}, ` +
    `requested: ${say(({ limit, after, before }) => formatUse(limit.measure, after - before))}, ` +
    `used: ${say(({ limit, before }) => formatUse(limit.measure, before))}, ` +
    `limited: ${say(({ limit }) => limit.text)}, ` +
    `over by: ${say(({ limit, after }) => formatUse(limit.measure, after - limit.hard))}`
  );
}

function describeUnlimited(quota: Quota, name: string, findings: readonly Finding[]): string {
  const hints = findings.map(({ limit }): string =>
    limit.measure.kind === 'storage'
      ? 'set the size of the volume or root disk'
      : 'set spec.resources in the instance or a profile, or add a LimitRange with defaults',
  );
  if (findings.some(({ limit }) => limit.measure.kind === 'memory'))
    hints.push('memory must be a size, not a percentage');
  const names = findings.map(({ limit }) => limit.name).join(',');
  return `failed quota: ${quota.name}: must specify ${names} for: ${name}: ${[...new Set(hints)].join('; ')}`;
}

function crowded({ kind, place }: CountedWrite): Error {
  const message = `too many concurrent writes in namespace ${place.namespace}, which has a quota: try again`;
  return apiError('Conflict', message, resourceDetails(kind.served, place.name));
}
