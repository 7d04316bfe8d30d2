import type { Peer, PeerDirectory } from '../membership/membership.ts';

export interface SearchDeps {
  readonly self: { readonly id: string };
  readonly peers: Pick<PeerDirectory, 'list'>;
  /** Returns the Raft id of the leader as the local database node knows it. */
  readonly leaderHint: () => string | undefined;
  readonly isVoter: (member: string) => boolean;
  /** Returns a number between 0 and 1. */
  readonly random: () => number;
}

/** Member names: the one that the last leader handed over to, the leader that another member named, and the lost leader. */
type Clues = Readonly<Record<'lost' | 'successor' | 'told', string | undefined>>;

// The number of members to ask per round. All members that lose the leader search at the same time. If each asked all
// others, the TLS handshakes of fifty members would keep the hosts too busy to elect the next leader.
const askedPerRound = 3;
// The first rounds ask only voters, which are the first to know a new leader. A hub that waited for a spare's answer would
// hold up its own spares.
const voterRounds = 3;

/**
 * Returns the next member to ask for the leader, or undefined at the end of a round. The order is the named successor,
 * dqlite's leader, the leader that another member named, and then a few voters or other members.
 */
export function chooseMemberToAskForLeader(
  { self, peers, leaderHint, isVoter, random }: SearchDeps,
  { successor, told, lost }: Clues,
  { tried, failedRounds }: { readonly tried: ReadonlySet<string>; readonly failedRounds: number },
): Peer | undefined {
  const others = peers.list().filter(({ id }) => id !== self.id && !tried.has(id));
  const hint = leaderHint();
  const named =
    others.find(({ name }) => name === successor) ??
    others.find(({ id }) => id === hint) ??
    others.find(({ name }) => name === told);
  if (named !== undefined || tried.size >= askedPerRound) return named;
  const isLiveVoter = ({ id, name }: Peer): boolean => id !== self.id && name !== lost && isVoter(name);
  const voters = others.filter(isLiveVoter);
  if (failedRounds < voterRounds && peers.list().some(isLiveVoter)) return shuffle(voters, random)[0];
  // The last member asked is any, in case the known roles are out of date.
  const isLast = tried.size + 1 === askedPerRound;
  return shuffle(voters.length > 0 && !isLast ? voters : others, random)[0];
}

export function shuffle<T>(items: readonly T[], random: () => number): T[] {
  return items
    .map((item) => [random(), item] as const)
    .toSorted(([a], [b]) => a - b)
    .map(([, item]) => item);
}
