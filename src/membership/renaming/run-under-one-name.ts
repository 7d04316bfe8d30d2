import type { Member } from '../../api/generated/member.ts';
import type { Clock } from '../../base/clock.ts';
import type { Peer, PeerDirectory } from '../../consensus/membership/membership.ts';
import { isAborted, pause } from '../../runtime/backoff.ts';
import { followChanges } from '../../runtime/follow-changes.ts';
import type { Informer } from '../../runtime/informer.ts';
import { renameReferences, type RenamingDeps } from './rename-references.ts';

interface Settling {
  readonly peers: Pick<PeerDirectory, 'subscribe'>;
  /** Whether everybody who is meant has one name, and the right one. */
  readonly isSettled: () => boolean;
  /** Waits for that, or sees to it; called again until it is so. */
  readonly settle: (signal: AbortSignal) => Promise<void>;
}

type Run = (signal: AbortSignal) => Promise<void>;

/**
 * Runs what acts by the names of members, but never while a name is on its way: it would take one member for two, and
 * what belongs to the one for nobody's. Stops it in the moment in which this member hears of a renaming, and starts it
 * again afterwards.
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

export interface OwnName {
  readonly peers: PeerDirectory;
  /** The Raft id and the name with which this member was started. */
  readonly self: { readonly id: string; readonly name: string };
  readonly clock: Clock;
}

// A change of the directory ends the wait.
const lookEveryMs = 60_000;

/** Runs what tends this host: under a former name it would stop this host's instances as somebody else's. */
export function runUnderOwnName(
  { peers, self, clock }: OwnName,
  run: Run,
  signal: AbortSignal,
): Promise<void> {
  const isSettled = (): boolean => {
    const own = peers.findById(self.id);
    return own === undefined || (own.name === self.name && own.formerName === undefined);
  };
  const settle = async (until: AbortSignal): Promise<void> => {
    using changes = followChanges([peers], clock);
    await changes.wait(lookEveryMs, until);
  };
  return runWhileSettled({ peers, isSettled, settle }, run, signal);
}

export interface AllNames extends RenamingDeps {
  readonly peers: PeerDirectory;
  readonly members: Pick<Informer<Member>, 'get'>;
  readonly clock: Clock;
}

const lookMs = 20;
const mostLooks = 250;

/**
 * Runs what decides for the whole cluster, on the member that leads. While a renaming is not complete that rests, and the
 * leader completes the renaming itself: the member that was cut short in it may never come back.
 */
export function runBetweenRenamings(deps: AllNames, run: Run, signal: AbortSignal): Promise<void> {
  const { peers, members, clock } = deps;
  const listRenamed = (): readonly Peer[] =>
    peers.list().filter(({ formerName }) => formerName !== undefined);
  const settle = async (until: AbortSignal): Promise<void> => {
    const renamed = listRenamed();
    for (const { id } of renamed) await renameReferences(deps, id, until);
    // The controllers read from a cache next, and would give instances to the name that is gone.
    const isKnown = (): boolean => renamed.every(({ name }) => members.get(name) !== undefined);
    for (let look = 0; look < mostLooks && !isKnown(); look += 1) {
      if (!(await pause(clock, lookMs, until))) return;
    }
  };
  return runWhileSettled({ peers, isSettled: () => listRenamed().length === 0, settle }, run, signal);
}
