import type { Member } from '../../api/generated/member.ts';
import type { Clock } from '../../base/clock.ts';
import type { Peer, PeerDirectory } from '../../consensus/membership/membership.ts';
import { isAborted, pause } from '../../runtime/backoff.ts';
import { createChangeWaiter } from '../../runtime/create-change-waiter.ts';
import type { Informer } from '../../runtime/informer.ts';
import { renameReferences, type RenamingDeps } from './rename-references.ts';

interface Settling {
  readonly peers: Pick<PeerDirectory, 'subscribe'>;
  /** Whether none of the relevant members is being renamed. */
  readonly isSettled: () => boolean;
  /** Waits for the rename or completes it. Called repeatedly until `isSettled` is true. */
  readonly settle: (signal: AbortSignal) => Promise<void>;
}

type Run = (signal: AbortSignal) => Promise<void>;

/**
 * Runs `run`, which depends on member names, except during a rename. It would otherwise treat one member as two, and that
 * member's objects as orphaned. Aborts it as soon as this member sees a rename, and restarts it afterwards.
 */
async function runWhileSettled(
  { peers, isSettled, settle }: Settling,
  run: Run,
  signal: AbortSignal,
): Promise<void> {
  while (!isAborted(signal)) {
    if (!isSettled()) {
      await settle(signal);
      continue;
    }
    const renaming = new AbortController();
    const either = AbortSignal.any([signal, renaming.signal]);
    const unsubscribe = peers.subscribe(() => {
      if (!isSettled()) renaming.abort(new Error('a member is being renamed'));
    });
    try {
      await run(either);
    } catch (error) {
      if (!isAborted(either)) throw error;
    } finally {
      unsubscribe();
    }
    if (!isAborted(either)) return;
  }
}

export interface OwnNameWatchDeps {
  readonly peers: PeerDirectory;
  /** The Raft id and the name with which this member was started. */
  readonly self: { readonly id: string; readonly name: string };
  readonly clock: Clock;
}

// A change to the peer directory ends the wait early.
const lookEveryMs = 60_000;

/** Runs the host's own work. Under an outdated name, it would stop this host's instances as belonging to another member. */
export function runWhileNameIsCurrent(
  { peers, self, clock }: OwnNameWatchDeps,
  run: Run,
  signal: AbortSignal,
): Promise<void> {
  const isSettled = (): boolean => {
    const own = peers.findById(self.id);
    return own === undefined || (own.name === self.name && own.formerName === undefined);
  };
  const settle = async (until: AbortSignal): Promise<void> => {
    using changes = createChangeWaiter([peers], clock);
    await changes.wait(lookEveryMs, until);
  };
  return runWhileSettled({ peers, isSettled, settle }, run, signal);
}

export interface RenameWatchDeps extends RenamingDeps {
  readonly peers: PeerDirectory;
  readonly members: Pick<Informer<Member>, 'get'>;
  readonly clock: Clock;
}

const lookMs = 20;
const maxChecks = 250;

/**
 * Runs the leader's cluster-wide work, and pauses it during a rename. The leader completes the rename itself, because a
 * member that was interrupted while being renamed may never return.
 */
export function runUnlessRenaming(deps: RenameWatchDeps, run: Run, signal: AbortSignal): Promise<void> {
  const { peers, members, clock } = deps;
  const listRenamed = (): readonly Peer[] =>
    peers.list().filter(({ formerName }) => formerName !== undefined);
  const settle = async (until: AbortSignal): Promise<void> => {
    const renamed = listRenamed();
    for (const { id } of renamed) await renameReferences(deps, id, until);
    // Wait for the cache to have the new name, or the controllers would assign instances to the old one.
    const isKnown = (): boolean => renamed.every(({ name }) => members.get(name) !== undefined);
    for (let look = 0; look < maxChecks && !isKnown(); look += 1) {
      if (!(await pause(clock, lookMs, until))) return;
    }
  };
  return runWhileSettled({ peers, isSettled: () => listRenamed().length === 0, settle }, run, signal);
}
