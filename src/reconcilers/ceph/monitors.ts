import { isWitness } from '../../api/cluster/witness.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { CephCluster, CephClusterStatusMonitor } from '../../api/generated/ceph-cluster.ts';
import type { Member } from '../../api/generated/member.ts';
import { isMajority } from '../../api/storage/ceph.ts';
import { compareText } from '../../base/compare-text.ts';
import type { Draft } from '../draft.ts';
import { isDeleting } from '../finalizers.ts';
import { isOnline, findUnschedulableReason } from '../member/availability.ts';
import { settled, type Step } from '../step.ts';
import { findValidCephStatus, type CephDeps } from './ceph-view.ts';

type Monitor = CephClusterStatusMonitor;

const maxSeats = 3;
/** How long a monitor may be down. Ceph itself waits this long for an OSD, and a reboot takes less. */
const timeoutMs = 10 * 60_000;

/**
 * Chooses the members that run monitors, and the keeper, which sends Ceph's commands. Makes one change at a time, and
 * none that loses the quorum.
 */
export const chooseMonitorsStep: Step<Draft<CephCluster>, CephDeps> = {
  run(draft, { isShuttingDown, listMembers, now }) {
    const { status } = draft;
    const members = listMembers();
    const report = findValidCephStatus(draft);
    if (report !== undefined) status.founded = true;
    const seats = status.monitors ?? [];
    status.awaitsMembers = members.some(isLate) || isShuttingDown?.() === true || undefined;
    if (status.founded !== true) {
      const founders = seats.filter((seat) => !isLeaving(seat, members));
      status.monitors = founders.length > 0 ? founders : listSpares(seats, members).slice(0, 1);
    } else if (report !== undefined) {
      const { monitors: counted = [], quorum = [] } = report;
      const timed = seats.map(({ outSince = formatTimestamp(now()), ...seat }) =>
        quorum.includes(seat.name) ? seat : { ...seat, outSince },
      );
      const isCarriedOut = counted.every((name) => seats.some((seat) => seat.name === name));
      status.monitors = isCarriedOut ? changeOne(timed, members, now()) : timed;
    }
    status.keeper = chooseKeeper(draft, members);
    return settled;
  },
};

function changeOne(seats: Monitor[], members: readonly Member[], nowMs: number): Monitor[] {
  const [spare] = listSpares(seats, members);
  const countIn = (some: readonly Monitor[]): number =>
    some.filter((seat) => seat.outSince === undefined).length;
  const isLost = ({ outSince }: Monitor): boolean =>
    spare !== undefined &&
    !members.some(isLate) &&
    outSince !== undefined &&
    nowMs - Date.parse(outSince) > timeoutMs;
  for (const leaving of seats.filter((seat) => isLeaving(seat, members) || isLost(seat))) {
    const rest = seats.filter((seat) => seat !== leaving);
    if (isMajority(countIn(rest), rest.length)) return rest;
  }
  const mayGrow = seats.length < maxSeats && countIn(seats) === seats.length;
  return mayGrow && spare !== undefined ? [...seats, { ...spare, outSince: formatTimestamp(nowMs) }] : seats;
}

function isLate(member: Member): boolean {
  return member.status?.awaitedSince !== undefined && !isOnline(member) && !isWitness(member);
}

function isLeaving({ member: name, address }: Monitor, members: readonly Member[]): boolean {
  const member = members.find(({ metadata }) => metadata.name === name);
  if (member === undefined || isDeleting(member.metadata)) return true;
  return (member.status?.ceph?.address ?? address) !== address;
}

/** Returns the candidates for a new monitor, starting with those in a failure domain that has no monitor yet. */
function listSpares(seats: readonly Monitor[], members: readonly Member[]): Monitor[] {
  const isSeated = ({ metadata }: Member): boolean => seats.some(({ member }) => member === metadata.name);
  const domains = new Set(members.filter(isSeated).map(({ spec }) => spec.failureDomain));
  const crowding = ({ spec }: Member): number => Number(domains.has(spec.failureDomain));
  return members
    .filter((member) => findUnschedulableReason(member) === undefined && !isSeated(member))
    .toSorted((a, b) => crowding(a) - crowding(b) || compareText(a.metadata.name, b.metadata.name))
    .flatMap(({ metadata: { name: member }, status }) => {
      // A member that still has monitor data is skipped: Ceph does not readmit a monitor whose data marks it as removed.
      const { address, monitor } = status?.ceph ?? {};
      if (address === undefined || monitor !== undefined) return [];
      return [{ name: nameMonitor(member, seats), member, address }];
    });
}

/** A monitor's name is part of a socket path, must have no dots, and must begin with a letter for a metadata server. */
function nameMonitor(member: string, seats: readonly Monitor[]): string {
  let name = member.replaceAll('.', '-').replace(/^\d/, 'm$&').slice(0, 24);
  while (seats.some((seat) => seat.name === name)) name += 'x';
  return name;
}

function chooseKeeper({ status }: Draft<CephCluster>, members: readonly Member[]): string | undefined {
  const online = new Set(members.filter(isOnline).map(({ metadata }) => metadata.name));
  const seated = (status.monitors ?? []).filter(({ member }) => online.has(member));
  const inQuorum = seated.filter(({ outSince }) => outSince === undefined);
  const able = (inQuorum.length > 0 ? inQuorum : seated).map(({ member }) => member);
  const { keeper = '', report } = status;
  // A keeper that reports a problem is replaced, because it may be the only member that cannot reach Ceph.
  const step = report?.by === keeper && report.problem !== undefined ? 1 : 0;
  return able.includes(keeper) ? able[(able.indexOf(keeper) + step) % able.length] : able[0];
}
