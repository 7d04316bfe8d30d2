import { alignTimer } from '../../base/align-timer.ts';
import type { Peer } from '../../consensus/membership/membership.ts';
import type { LeadershipView } from '../../consensus/store/store.ts';
import { isAborted, pause } from '../../runtime/backoff.ts';
import { createChangeWaiter } from '../../runtime/create-change-waiter.ts';
import { OperatorError } from '../../base/operator-error.ts';
import type { OwnMember } from '../files/member-identity.ts';
import { queryMembership } from './query-membership.ts';
import { adviseReset, MemberRemovedError } from './member-removed-error.ts';
import { decideStart } from './evaluate-membership.ts';

export interface WatchDeps extends OwnMember {
  readonly leadership: Pick<LeadershipView, 'leader' | 'subscribe'>;
  readonly peers: () => readonly Peer[];
}

const lookEveryMs = 2_000;
const ledLookMs = 60_000; // losing the leader wakes the loop
const quietLooks = 2; // long enough for an election
// A small sample is enough, because any member can answer. Without a leader, all members are asking at the same time.
const askedALook = 3;

/**
 * While this member has no leader, asks the others whether it still belongs to the cluster. Resolves with the reason if it
 * must stop, or with undefined when aborted.
 */
export async function watchMembership(
  deps: WatchDeps,
  signal: AbortSignal,
): Promise<OperatorError | undefined> {
  const { leadership, peers, config, clock, dataDir, random } = deps;
  using changes = createChangeWaiter([leadership], clock);
  let quiet = 0;
  while (!isAborted(signal)) {
    if (leadership.leader === undefined) await pause(clock, alignTimer(clock, lookEveryMs), signal);
    else await changes.wait(ledLookMs, signal);
    quiet = leadership.leader === undefined ? quiet + 1 : 0;
    if (quiet < quietLooks || isAborted(signal)) continue;
    const others = peers().filter(({ id }) => id !== config.id);
    const asked = pickSome(others, askedALook, random);
    const verdict = decideStart(await queryMembership(deps, asked), config.epoch ?? 1);
    if (verdict.kind === 'stay down')
      return new MemberRemovedError(verdict.because, adviseReset(dataDir.root), verdict.isReleased);
    if (verdict.kind === 'start anew') {
      return new OperatorError(
        `${verdict.because}: restart it, and it will copy the database from the others`,
      );
    }
  }
  return undefined;
}

function pickSome<T>(all: readonly T[], count: number, random: () => number): readonly T[] {
  const shuffled = all.map((item) => [random(), item] as const).toSorted(([a], [b]) => a - b);
  return shuffled.slice(0, count).map(([, item]) => item);
}
