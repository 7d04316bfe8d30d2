import { access, mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { createDeadline } from '../base/deadline.ts';
import { describeError } from '../base/describe-error.ts';
import type { Consensus, ConsensusOptions, ReplacementListenSocket } from './consensus.ts';
import { ConsensusError } from './consensus-error.ts';
import { defaultLatencyMs, startEngine, type Engine } from './engine/engine.ts';
import { startLink, type Link } from './link/link.ts';
import type { MemberListenerRoutes } from './link/member-listener.ts';
import type { HostPort } from './link/split-address.ts';
import { AnnouncedShutdowns } from './membership/departures.ts';
import { RaftHandover } from './membership/raft-handover.ts';
import type { Membership, PeerDirectory } from './membership/membership.ts';
import { mirrorPeers, readPeersFile } from './membership/peers-file.ts';
import { RaftMembership } from './membership/raft-membership.ts';
import { updateOwnPeerEntry } from './membership/register-self.ts';
import { StoredPeerDirectory } from './membership/stored-peer-directory.ts';
import { LeaderReports } from './peer/leader-reports.ts';
import type { PeerServer } from './peer/peer-server.ts';
import type { DiskGauge } from './space/disk-gauge.ts';
import { createDatabaseDiskGauge } from './space/own-disk.ts';
import { SpaceGuard } from './space/space-guard.ts';
import { CommitTargetHolder, createLeadershipView } from './store/commit-target.ts';
import { defaultCompactionLimits, type CompactionLimits } from './store/leading/compactor.ts';
import type { LeadershipManager } from './store/leading/leadership-manager.ts';
import { ReplicatedStore } from './store/replicated-store.ts';
import { StoreState } from './store/state/store-state.ts';
import { readStatistics } from './store/read-statistics.ts';
import type { StoreStatistics } from './store/store.ts';
import type { WritableStore } from './store/writable-store.ts';
import { StoreCounters } from './store/store-counters.ts';
import { createTransactionIds } from './store/transaction-ids.ts';
import {
  createLeaderAndFollowerRoles,
  type LeaderAndFollowerRoles,
} from './create-leader-and-follower-roles.ts';

const databaseName = 'dqlite';
const reserveName = 'reserve';
// The prefix of the membership keys: peers and tombstones.
const internalPrefix = '/muster/';
const defaultTimeoutMs = 3_000; // enough for two elections
const bootstrapLimitMs = 30_000;

/** Starts this member's part of the replicated store. Resolves when it serves, with or without a leader. */
export async function startConsensus(options: ConsensusOptions): Promise<Consensus> {
  const member = new MemberConsensus(options);
  try {
    await member.start();
  } catch (error) {
    await member.close();
    throw error;
  }
  return member;
}

class MemberConsensus implements Consensus {
  readonly store: WritableStore;
  readonly disk: DiskGauge;
  readonly reports: LeaderReports;
  readonly #options: ConsensusOptions;
  readonly #state: StoreState;
  readonly #targets: CommitTargetHolder;
  readonly #counters = new StoreCounters();
  readonly #departures: AnnouncedShutdowns;
  readonly #closers: (() => Promise<void> | void)[] = [];
  #running: Running | undefined;
  #link: Link | undefined;
  #engine: Engine | undefined;
  #serveApi: MemberListenerRoutes['api'] | undefined;

  constructor(options: ConsensusOptions) {
    const { clock, dataDir, helperPath, timing, logger } = options;
    this.#options = options;
    this.disk = createDatabaseDiskGauge({
      databaseDir: join(dataDir, databaseName),
      reserveFile: join(dataDir, reserveName),
      helperPath,
      clock,
      logger,
    });
    this.#state = new StoreState(() => clock.monotonicMs());
    this.#departures = new AnnouncedShutdowns(clock);
    const targets = new CommitTargetHolder(clock);
    this.#targets = targets;
    this.reports = new LeaderReports(targets, options.self.name);
    targets.subscribe(() => this.#counters.noteLeader(targets.current?.leader));
    this.store = new ReplicatedStore({
      clock,
      state: this.#state,
      targets,
      transactionIds: createTransactionIds(),
      readStatistics: () => this.#readStatistics(),
      leadership: createLeadershipView(this.#targets),
      leaderTimeoutMs: timing?.leaderTimeoutMs ?? defaultTimeoutMs,
    });
  }

  get membership(): Membership {
    return this.#started.membership;
  }

  get port(): number {
    return this.#link?.port ?? this.#options.listen.port;
  }

  get helperPid(): number | undefined {
    return this.#started.engine.pid;
  }

  get #started(): Running {
    if (this.#running === undefined)
      throw new ConsensusError('Closed', 'using a member that has not started');
    return this.#running;
  }

  async start(): Promise<void> {
    const { dataDir, self, listen, clock, logger, bootstrap } = this.#options;
    await mkdir(dataDir, { recursive: true, mode: 0o700 });
    const databaseDir = join(dataDir, databaseName);
    await refuseSecondBootstrap(databaseDir, this.#options);
    const peersPath = join(dataDir, 'peers.json');
    const known = await readPeersFile(peersPath);
    // `peers.json` takes precedence, because it is newer than the list received on joining, even after a repeated join.
    const start = [...this.#options.initialPeers, ...known, self].map((peer) => [peer.id, peer] as const);
    const peers = new StoredPeerDirectory([...new Map(start).values()]);
    const state = this.#state;
    const targets = this.#targets;
    this.#onClose(() => state.close());
    this.#onClose(() => targets.close());

    const link = await startLink(listen, this.#routes, clock);
    this.#link = link;
    this.#onClose(() => this.#link?.close());
    const latencyMs = this.#options.timing?.networkLatencyMs ?? defaultLatencyMs;
    const engine = await this.#startEngine(peers, latencyMs);
    this.#onClose(() => this.disk.close());
    await this.disk.start();

    const mirror = mirrorPeers(peersPath, peers, logger);
    this.#onClose(mirror.close);
    const parts = createLeaderAndFollowerRoles(this.#options, {
      engine,
      peers,
      store: this.store,
      state,
      targets,
      counters: this.#counters,
      departures: this.#departures,
      disk: this.disk,
      reports: this.reports,
      compaction: this.#compactionLimits,
      findRefusal: (transaction, read) => this.#started.guard.findRefusal(transaction, read),
      findGuard: () => this.#running?.guard,
      onHub: mirror.putFirst,
      onClose: (close) => this.#onClose(close),
    });
    peers.follow(state);
    parts.keeper.start();
    this.#onClose(() => parts.keeper.close());
    parts.leaderLink.start();
    this.#onClose(() => parts.leaderLink.close());

    const running = this.#startMembership({ ...parts, engine, peers });
    this.#running = running;
    this.#onClose(() => running.handover.handOver());
    const registration = updateOwnPeerEntry({ self, store: this.store, bootstrap, clock, logger });
    this.#onClose(() => registration.close());
    if (!bootstrap) return;
    using deadline = createDeadline(clock, bootstrapLimitMs, 'writing the first member of the cluster');
    await registration.done(deadline.signal);
  }

  #startMembership({
    engine,
    peers,
    keeper,
    server,
    leaderLink,
    assignedRoles,
  }: LeaderAndFollowerRoles & Wired): Running {
    const { self, clock, logger } = this.#options;
    const { database } = engine;
    const departures = this.#departures;
    const { store } = this;
    const heardMs = (): PeerServer['heardMs'] => server.heardMs;
    const membership = new RaftMembership({
      self,
      peers,
      store,
      database,
      keeper,
      departures,
      heardMs,
      relays: server.relays,
      clock,
      logger,
    });
    const guard = this.#guardSpace({ membership, keeper, server });
    this.#onClose(keeper.subscribe(() => guard.look()));
    this.#onClose(() => guard.close());
    const handover = new RaftHandover({
      self,
      membership,
      clock,
      logger,
      isLeading: () => store.leadership.leadingTerm !== undefined,
      followers: () => server.followers(),
      isWitness: (name) => assignedRoles.has(name, 'witness'),
      announce: (limitMs) => departures.announce(self.name, limitMs),
      reportLeader: (isElecting, signal) => leaderLink.leave(isElecting, signal),
    });
    return { engine, membership, keeper, server, guard, handover };
  }

  async #startEngine(peers: PeerDirectory, networkLatencyMs: number): Promise<Engine> {
    const { dataDir, self, tls, helperPath, clock, logger } = this.#options;
    const engine = await startEngine({
      helperPath,
      directory: join(dataDir, databaseName),
      id: self.id,
      clock,
      logger,
      socketPath: join(dataDir, 'dqlite.sock'),
      raft: { tls, peers: peers.list() },
      failureDomain: self.failureDomain,
      timing: { networkLatencyMs },
      reserve: { file: join(dataDir, reserveName), onUse: () => this.disk.lookNow() },
    });
    this.#engine = engine;
    this.#onClose(() => engine.close());
    peers.subscribe(() => engine.updatePeers(peers.list()));
    return engine;
  }

  async listen(at: HostPort): Promise<ReplacementListenSocket> {
    const next = await startLink(at, this.#routes, this.#options.clock);
    return {
      keep: async () => {
        const former = this.#link;
        this.#link = next;
        await former?.close();
      },
      close: () => next.close(),
    };
  }

  leave(): Promise<void> {
    return this.#started.handover.leave();
  }

  onApiConnection(serve: MemberListenerRoutes['api']): void {
    this.#serveApi = serve;
  }

  /** While a component is starting or stopping, its connections are closed and clients retry. */
  get #routes(): MemberListenerRoutes {
    return {
      api: (socket, remote) => {
        if (this.#serveApi === undefined) socket.destroy();
        else this.#serveApi(socket, remote);
      },
      peer: (socket) => {
        if (this.#running === undefined) socket.destroy();
        else this.#running.server.accept(socket);
      },
      raft: (socket, hello) => {
        if (this.#engine === undefined) socket.destroy();
        else this.#engine.acceptRaft(socket, hello);
      },
    };
  }

  async close(): Promise<void> {
    for (let close = this.#closers.pop(); close !== undefined; close = this.#closers.pop()) {
      try {
        await close();
      } catch (error) {
        this.#options.logger.warn(
          { cause: describeError(error) },
          'a part of the store did not stop cleanly',
        );
      }
    }
  }

  get #compactionLimits(): CompactionLimits {
    return { ...defaultCompactionLimits, ...this.#options.timing?.compaction };
  }

  #readStatistics(): StoreStatistics {
    return readStatistics({
      state: this.#state,
      counters: this.#counters,
      limits: this.#compactionLimits,
      nowMs: this.#options.clock.monotonicMs(),
      term: this.#targets.current?.term,
      disk: this.disk.report,
      leading: this.#running?.keeper.term,
    });
  }

  #guardSpace({ membership, keeper, server }: Pick<Running, 'keeper' | 'membership' | 'server'>): SpaceGuard {
    const { self, clock, logger, keptPrefixes } = this.#options;
    const { vital = [], telling = [] } = keptPrefixes ?? {};
    return new SpaceGuard({
      self,
      gauge: this.disk,
      clock,
      logger,
      prefixes: { vital: [internalPrefix, ...vital], telling },
      leadingSinceMs: () => keeper.term?.startedMs,
      announce: (level) => keeper.term?.feed.announceSpace(level),
      levels: () => server.diskLevels(),
      async listVoters(signal) {
        const nodes = await membership.listNodes(signal);
        return nodes.filter(({ role }) => role === 'voter').map(({ name }) => name);
      },
      canTakeOver: (name) => membership.canTakeOver(name),
      handOver: (to, signal) => membership.transferLeadership(to, signal),
    });
  }

  /** Registers a cleanup. Cleanups run in reverse order. */
  #onClose(close: () => Promise<void> | void): void {
    this.#closers.push(close);
  }
}

interface Wired {
  readonly engine: Engine;
  readonly peers: PeerDirectory;
}

interface Running {
  readonly engine: Engine;
  readonly membership: Membership;
  readonly keeper: LeadershipManager;
  readonly server: PeerServer;
  readonly guard: SpaceGuard;
  readonly handover: RaftHandover;
}

/** Throws if node 1 has lost its database. Given an empty directory, dqlite would bootstrap a second cluster under that ID. */
async function refuseSecondBootstrap(databaseDir: string, options: ConsensusOptions): Promise<void> {
  if (options.bootstrap || options.self.id !== '1') return;
  try {
    await access(join(databaseDir, 'metadata1'));
  } catch (cause) {
    const doing = `starting without the database in ${databaseDir}, which this member had`;
    throw new ConsensusError('Closed', doing, { cause });
  }
}
