import type { ClusterStatusOvnDatabase } from '../../api/generated/cluster.ts';
import type { Member } from '../../api/generated/member.ts';
import { compareText } from '../../base/compare-text.ts';
import { isOnline, findUnschedulableReason } from '../member/availability.ts';

export type OvnDatabaseMember = ClusterStatusOvnDatabase;

export interface DatabaseMemberFacts {
  readonly seats: readonly OvnDatabaseMember[];
  readonly members: readonly Member[];
  /** Whether a server has been disconnected from the databases for too long. */
  readonly isLost: (seat: OvnDatabaseMember) => boolean;
  /** Whether the northbound database has responded recently. Its servers outlive musterd and its reports. */
  readonly isAnswering: boolean;
  readonly now: string;
}

export interface DatabaseMemberPlan {
  readonly seats: readonly OvnDatabaseMember[];
  readonly retired: readonly string[];
  /** Whether the databases must be created from scratch, after which all rows are written again. */
  readonly isFounding: boolean;
}

const maxSeats = 3;

export function findMemberByDatabaseAddress(
  seat: OvnDatabaseMember,
  members: readonly Member[],
): Member | undefined {
  return members.find(({ status }) => status?.ovn?.databaseAddress === seat.address);
}

export function isConnected(seat: OvnDatabaseMember, members: readonly Member[]): boolean {
  const holder = findMemberByDatabaseAddress(seat, members);
  return holder !== undefined && isOnline(holder) && holder.status?.ovn?.database?.since === seat.since;
}

/** Chooses the members that run OVN's databases: three if there are enough, else one. Raft needs one change at a time. */
export function planDatabaseMembers({
  seats,
  members,
  isLost,
  isAnswering,
  now,
}: DatabaseMemberFacts): DatabaseMemberPlan {
  const able = members
    .filter((member) => findUnschedulableReason(member) === undefined)
    .flatMap((member) => toDatabaseMember(member, now));
  const connected = seats.filter((seat) => isConnected(seat, members));
  if (connected.length === 0) {
    const isOver = seats.every(
      (seat) => findMemberByDatabaseAddress(seat, members) === undefined || isLost(seat),
    );
    const [founder] = byPreference(able, members);
    if (!isOver || founder === undefined || (isAnswering && seats.length > 0))
      return { seats, retired: [], isFounding: false };
    return { seats: [{ ...founder, isFounder: true }], retired: [], isFounding: true };
  }
  // Clear `isFounder`: a founder that lost its files would otherwise create a second set of databases with the same ID.
  const present = seats.map(({ isFounder: _founder, ...seat }) => ({
    ...seat,
    member: findMemberByDatabaseAddress(seat, members)?.metadata.name ?? seat.member,
  }));
  const servers = new Set(
    connected.flatMap(
      (seat) => findMemberByDatabaseAddress(seat, members)?.status?.ovn?.database?.servers ?? [],
    ),
  );
  const planOf = (next: readonly OvnDatabaseMember[]): DatabaseMemberPlan => ({
    seats: next,
    retired: [...servers].filter((address) => next.every((seat) => seat.address !== address)).toSorted(),
    isFounding: false,
  });
  if (planOf(present).retired.length > 0) return planOf(present);
  const spares = able.filter(({ address }) => seats.every((seat) => seat.address !== address));
  const leaving = present.find((seat) => {
    const holder = findMemberByDatabaseAddress(seat, members);
    if (holder === undefined) return true;
    // A server that stays disconnected although its member is online is removed, and starts again with empty databases.
    if (!isConnected(seat, members)) return isLost(seat) && (isOnline(holder) || spares.length > 0);
    return (
      connected.length === maxSeats && findUnschedulableReason(holder) !== undefined && spares.length > 0
    );
  });
  if (leaving !== undefined) return planOf(present.filter((seat) => seat !== leaving));
  const [next] = byPreference(spares, members);
  const mayGrow =
    connected.length === seats.length && seats.length < maxSeats && seats.length + spares.length >= maxSeats;
  return planOf(mayGrow && next !== undefined ? [...present, next] : present);
}

function toDatabaseMember({ metadata, status }: Member, since: string): readonly OvnDatabaseMember[] {
  const { databaseAddress: address, certificate } = status?.ovn ?? {};
  return address === undefined || certificate === undefined
    ? []
    : [{ member: metadata.name, address, since }];
}

/** Prefers the voters of the cluster's own database, which are already spread over the failure domains. */
function byPreference(
  seats: readonly OvnDatabaseMember[],
  members: readonly Member[],
): readonly OvnDatabaseMember[] {
  const voters = new Set(
    members.filter(({ status }) => status?.databaseRole === 'voter').map(({ metadata }) => metadata.name),
  );
  return seats.toSorted(
    (a, b) => Number(voters.has(b.member)) - Number(voters.has(a.member)) || compareText(a.member, b.member),
  );
}
