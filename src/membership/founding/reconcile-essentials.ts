import type { Clock } from '../../base/clock.ts';
import { describeError } from '../../base/describe-error.ts';
import { alignTimer } from '../../base/align-timer.ts';
import type { Logger } from '../../base/logger.ts';
import type { PeerDirectory } from '../../consensus/membership/membership.ts';
import type { StoreReader } from '../../consensus/store/store.ts';
import { isAborted, pause } from '../../runtime/backoff.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { sweepTokens } from '../joining/sweep-tokens.ts';
import { createEssentialObjects } from './essential-objects.ts';

export interface EssentialsDeps {
  readonly store: Pick<StoreReader, 'revision'>;
  readonly clusterApi: Pick<ClusterApi, 'create' | 'delete' | 'get' | 'list'>;
  readonly peers: Pick<PeerDirectory, 'list'>;
  /** Updates the CRDs to those of this release. */
  readonly syncDefinitions: (signal: AbortSignal) => Promise<void>;
  /** Whether the leader has heard from this member. */
  readonly hasArrived: (memberName: string) => boolean;
  readonly authority: { readonly certPem: string };
  readonly clock: Clock;
  readonly logger: Logger;
}

const lookEveryMs = 30_000;

/**
 * Recreates missing essential objects and deletes unusable join tokens. If the store has not changed since the last pass,
 * nothing can be missing, so only token expiry is checked.
 */
export async function reconcileEssentials(deps: EssentialsDeps, signal: AbortSignal): Promise<void> {
  const { store, clusterApi, clock, logger, hasArrived, authority, syncDefinitions } = deps;
  let settledRevision: number | undefined;
  let waitingTokens = 0;
  while (await pause(clock, alignTimer(clock, lookEveryMs), signal)) {
    // Read the revision first, so that any write during this pass, including our own, triggers another pass.
    const { revision } = store;
    const hasNews = revision !== settledRevision;
    try {
      if (hasNews) {
        await syncDefinitions(signal);
        await createEssentialObjects(clusterApi, deps.peers, signal);
      }
      if (hasNews || waitingTokens > 0) {
        waitingTokens = await sweepTokens({ clusterApi, hasArrived, authority, clock }, signal);
      }
      settledRevision = revision;
    } catch (error) {
      if (isAborted(signal)) return;
      settledRevision = undefined;
      logger.warn(
        { reason: describeError(error) },
        "cannot reconcile the cluster's essential objects, retrying",
      );
    }
  }
}
