import type { ConsensusOptions } from './consensus.ts';
import type { Engine } from './engine/engine.ts';
import { AssignedRoles } from './membership/assigned-roles.ts';
import type { AnnouncedShutdowns } from './membership/departures.ts';
import type { Peer, PeerDirectory } from './membership/membership.ts';
import { LeaderLink } from './peer/leader-link.ts';
import type { LeaderReports } from './peer/leader-reports.ts';
import { defaultPeerTiming } from './peer/peer-connection.ts';
import { createPeerServer, type PeerServer } from './peer/peer-server.ts';
import type { DiskGauge } from './space/disk-gauge.ts';
import type { SpaceGuard } from './space/space-guard.ts';
import type { CommitTargetHolder } from './store/commit-target.ts';
import type { CompactionLimits } from './store/leading/compactor.ts';
import { LeadershipManager } from './store/leading/leadership-manager.ts';
import type { FindRefusal } from './store/leading/sequencer.ts';
import type { StoreState } from './store/state/store-state.ts';
import type { StoreCounters } from './store/store-counters.ts';
import type { WritableStore } from './store/writable-store.ts';

export interface RoleDeps {
  readonly engine: Engine;
  readonly peers: PeerDirectory;
  readonly store: WritableStore;
  readonly state: StoreState;
  readonly targets: CommitTargetHolder;
  readonly counters: StoreCounters;
  readonly departures: AnnouncedShutdowns;
  readonly disk: DiskGauge;
  readonly reports: LeaderReports;
  readonly compaction: CompactionLimits;
  readonly findRefusal: FindRefusal;
  /** Undefined at first, because the guard is built from the result. */
  readonly findGuard: () => SpaceGuard | undefined;
  readonly onHub: (hub: Peer) => void;
  readonly onClose: (close: () => Promise<void> | void) => void;
}

export interface LeaderAndFollowerRoles {
  readonly keeper: LeadershipManager;
  readonly server: PeerServer;
  readonly leaderLink: LeaderLink;
  readonly assignedRoles: AssignedRoles;
}

// A new leader waits for the previous leader's lease to expire, so no release may raise this.
const defaultLeaseMs = 100;
const leaseLatencies = 5;
// With this default, clusters of up to nine members use no hubs (members that relay for the leader). The extra hop costs a
// millisecond, and would save little at that size.
const defaultDirectSpares = 4;
const usualReplicas = 5;

/** Creates the components with which a member leads, serves other members and follows, without starting them. */
export function createLeaderAndFollowerRoles(
  options: ConsensusOptions,
  deps: RoleDeps,
): LeaderAndFollowerRoles {
  const { self, tls, clock, logger } = options;
  const { engine, peers, state, targets, departures, disk, onClose } = deps;
  const directSpares = options.timing?.directSpares ?? defaultDirectSpares;
  const { database } = engine;
  const roleOf = (member: string): string | undefined => options.readRole?.(deps.store, member);
  const keeper = new LeadershipManager({
    self,
    database,
    state,
    targets,
    clock,
    logger,
    counters: deps.counters,
    ...chooseLeases(options.timing),
    compaction: deps.compaction,
    findRefusal: deps.findRefusal,
    restartNode: () => engine.restart(),
    isDiskFull: () => disk.report.level === 'full',
    readRole: () => roleOf(self.name),
  });
  const assignedRoles = new AssignedRoles();
  if (options.assignedRoles !== undefined) assignedRoles.follow(state, options.assignedRoles);
  const timing = defaultPeerTiming;
  onClose(
    keeper.subscribe(() => {
      if (keeper.term === undefined) departures.clear();
    }),
  );
  const server = createPeerServer({
    tls,
    peers,
    state,
    clock,
    logger,
    timing,
    departures,
    term: () => keeper.term,
    leader: () => targets.current?.leader ?? peers.findById(keeper.databaseLeaderId ?? '')?.name,
    lookForTerm: () => keeper.look(),
    upstream: () => leaderLink.upstream,
    waitForTarget: async (limitMs, signal) => {
      await targets.wait(() => true, limitMs, signal);
    },
    takeReport: deps.reports.take,
    directSpares,
    assignedRoles,
    onDiskLevels: () => deps.findGuard()?.look(),
  });
  onClose(() => server.close());
  const leaderLink: LeaderLink = new LeaderLink({
    self,
    tls,
    peers,
    state,
    targets,
    clock,
    logger,
    timing,
    random: Math.random,
    firstHub: peers.list().length > usualReplicas + directSpares ? peers.list()[0]?.name : undefined,
    onHub: deps.onHub,
    assignedRoles,
    isLeading: () => keeper.term !== undefined,
    leaderHint: () => keeper.databaseLeaderId,
    isStandBy: () => keeper.role === 'stand-by',
    isVoter: (member) => roleOf(member) === 'voter',
    subscribe: (changed) => keeper.subscribe(changed),
    onQuiet: () => keeper.lookNow(),
    diskLevel: () => disk.report.level,
    onSpace: (level) => deps.findGuard()?.inherit(level),
  });
  onClose(disk.subscribe(() => leaderLink.reportDiskLevel()));
  return { keeper, server, leaderLink, assignedRoles };
}

function chooseLeases({ readLeaseMs, networkLatencyMs }: ConsensusOptions['timing'] = {}): Readonly<
  Record<'leaseMs' | 'othersLeaseMs', number>
> {
  const usualMs = networkLatencyMs === undefined ? defaultLeaseMs : networkLatencyMs * leaseLatencies;
  const leaseMs = readLeaseMs ?? usualMs;
  // A member without a lease, such as a VM, can succeed one that has it.
  return { leaseMs, othersLeaseMs: Math.max(leaseMs, usualMs) };
}
