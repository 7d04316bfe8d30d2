import { secrets } from '../../api/builtin.ts';
import { followPrefix } from '../../apiserver/registry/follow-prefix.ts';
import type { Clock } from '../../base/clock.ts';
import { createDeadline } from '../../base/deadline.ts';
import { describeError } from '../../base/describe-error.ts';
import type { Logger } from '../../base/logger.ts';
import { decodeTombstone, tombstonesPrefix } from '../../consensus/membership/peer-entry.ts';
import type { StoreReader } from '../../consensus/store/store.ts';
import { isAborted } from '../../runtime/backoff.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { createChangeWaiter } from '../../runtime/create-change-waiter.ts';
import { trustPasswordSecretRef } from '../client/trust-password.ts';
import type { KeyedCertificate } from '../pki/certificates.ts';
import { revokeAllKeys } from '../preshared/member-key.ts';
import { createImmediateRotation } from './change-rotation.ts';
import type { CompromisedMemberTombstone, StoredRotation } from './stored-rotation.ts';

export interface ReplaceKeysDeps {
  readonly store: StoreReader;
  readonly record: StoredRotation;
  /** Authenticates as a controller, in this term. */
  readonly clusterApi: Pick<ClusterApi, 'create' | 'delete' | 'get' | 'update'>;
  readonly authority: KeyedCertificate;
  readonly term: number;
  readonly clock: Clock;
  readonly logger: Logger;
}

// A fallback resync. Removing a member wakes the loop.
const lookEveryMs = 600_000;
const retryMs = 500;
const attemptMs = 10_000;
// The number of leaked keys per pass is limited, because each adds an operation to one transaction. The next pass
// handles the rest.
const maxLeaks = 50;

/**
 * Rotates the cluster's keys once a compromised member has been removed. Any earlier, that member would receive the new
 * keys. Its tombstone marks the rotation as pending, so that a later leader can still do it. Runs until aborted.
 */
export async function replaceLeakedKeys(deps: ReplaceKeysDeps, signal: AbortSignal): Promise<void> {
  const { store, clock } = deps;
  const source = {
    subscribe: (changed: () => void) =>
      followPrefix(store, tombstonesPrefix, { reset: changed, change: changed }),
  };
  using changes = createChangeWaiter([source], clock);
  while (!isAborted(signal)) {
    const leaks = findLeaks(store);
    if (leaks.length === 0) await changes.wait(lookEveryMs, signal);
    else if (!(await tryToReplace(deps, leaks, signal))) await changes.wait(retryMs, signal);
  }
}

async function tryToReplace(
  deps: ReplaceKeysDeps,
  leaks: readonly CompromisedMemberTombstone[],
  parent: AbortSignal,
): Promise<boolean> {
  const { clock, logger } = deps;
  try {
    using deadline = createDeadline(clock, attemptMs, "rotating the cluster's keys", parent);
    await replace(deps, leaks, deadline.signal);
    return true;
  } catch (error) {
    const fields = { reason: describeError(error) };
    if (!isAborted(parent)) logger.error(fields, 'leaked keys are still trusted, retrying');
    return false;
  }
}

function findLeaks(store: StoreReader): readonly CompromisedMemberTombstone[] {
  return store
    .range(tombstonesPrefix)
    .entries.map((entry) => ({ entry, tombstone: decodeTombstone(entry.value) }))
    .filter(({ tombstone }) => tombstone.hasKeys === true)
    .slice(0, maxLeaks);
}

/** Starts the key rotation and marks the tombstones as handled, in one write. Every pass retries until that commits. */
async function replace(
  { store, record, clusterApi, authority, term, clock, logger }: ReplaceKeysDeps,
  leaks: readonly CompromisedMemberTombstone[],
  signal: AbortSignal,
): Promise<void> {
  const { revision } = record.read();
  const exchange = await createImmediateRotation({ authority, clock });
  // An attacker with the member's disk can run a dictionary attack on the trust password's hash.
  await clusterApi.delete(secrets, trustPasswordSecretRef, { tombstone: { cause: 'Revoked' } }, signal);
  // That disk has every Secret, and so every pre-shared key.
  await revokeAllKeys({ store, clusterApi }, signal);
  if (!(await record.write(exchange, { revision, term, leaks }, signal))) return;
  const members = leaks.map(({ tombstone }) => tombstone.name);
  logger.warn({ members }, "rotated the cluster's keys: the old ones were on a compromised host");
  // An attacker with the old keys had admin access until now, and may have set a new trust password.
  await clusterApi.delete(secrets, trustPasswordSecretRef, { tombstone: { cause: 'Revoked' } }, signal);
}
