import { systemClock } from '../../../src/base/clock.ts';
import { raceWithAbort } from '../../../src/base/race-with-abort.ts';
import { ConsensusError } from '../../../src/consensus/consensus-error.ts';
import type { Consensus } from '../../../src/consensus/consensus.ts';
import type { MemberReportHandler } from '../../../src/consensus/peer/leader-reports.ts';
import { AnnouncedShutdowns } from '../../../src/consensus/membership/departures.ts';
import type { Membership } from '../../../src/consensus/membership/membership.ts';
import { StoredPeerDirectory } from '../../../src/consensus/membership/stored-peer-directory.ts';
import { evaluateDisk } from '../../../src/consensus/space/disk-level.ts';
import {
  createLeadershipView,
  CommitTargetHolder,
  type CommitTarget,
} from '../../../src/consensus/store/commit-target.ts';
import { readStatistics } from '../../../src/consensus/store/read-statistics.ts';
import { ReplicatedStore } from '../../../src/consensus/store/replicated-store.ts';
import type { StoreState } from '../../../src/consensus/store/state/store-state.ts';
import { StoreCounters } from '../../../src/consensus/store/store-counters.ts';
import { createTransactionIds } from '../../../src/consensus/store/transaction-ids.ts';
import type { Daemon } from './daemon.ts';
import type { Raft } from './raft.ts';

const disk = evaluateDisk({ freeBytes: 2 ** 40, snapshotBytes: 0, reserveBytes: 0 }, 'ok');
const unsupported = (): Promise<never> =>
  Promise.reject(new Error('the simulation has a fixed set of members'));

/** One member's side of the simulated Raft. */
export class Replica {
  readonly daemon: Daemon;
  readonly name: string;
  readonly state: StoreState;
  hasLostAnswers = false;
  readonly #raft: Raft;
  readonly #targets = new CommitTargetHolder(systemClock);
  readonly #pending = new Set<() => void>();

  constructor(daemon: Daemon, raft: Raft) {
    this.daemon = daemon;
    this.name = daemon.machine.name;
    this.state = raft.copyState();
    this.#raft = raft;
  }

  get target(): CommitTarget | undefined {
    return this.#targets.current;
  }

  reaches(other: Replica): boolean {
    return this.daemon.isAlive && other.daemon.isAlive && this.daemon.machine.reaches(other.daemon.machine);
  }

  follow(target: CommitTarget | undefined): void {
    this.hasLostAnswers = false;
    this.#targets.set(undefined);
    for (const giveUp of this.#pending) giveUp();
    if (target !== undefined) this.#targets.set(target);
  }

  /** Rejects with `Unknown` if the leader is lost before its reply arrives. */
  ask<T>(signal: AbortSignal, send: (reply: (answer: () => T) => void) => void): Promise<T> {
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    const giveUp = (): void => reject(new ConsensusError('Unknown', 'waiting for the leader'));
    this.#pending.add(giveUp);
    signal.addEventListener('abort', giveUp);
    send((answer) => {
      try {
        const result = answer();
        this.daemon.after(0.5, () => resolve(result));
      } catch (error) {
        this.daemon.after(0.5, () => reject(error));
      }
    });
    return promise.finally(() => {
      this.#pending.delete(giveUp);
      signal.removeEventListener('abort', giveUp);
    });
  }

  /** Replaces the peer connection: a member with a leader calls that leader's handler. */
  readonly reports: Consensus['reports'] = {
    send: async (report, signal) => {
      await systemClock.sleep(1, signal);
      const { leader } = this.#raft;
      if (leader === undefined || this.target === undefined || leader.#takeReport === undefined)
        throw new ConsensusError('NotLeader', 'sending a report');
      // The handler's timers belong to the leader, and must outlive this member.
      const take = leader.#takeReport;
      const taken = leader.daemon.run(() => take(this.name, JSON.parse(JSON.stringify(report))));
      return raceWithAbort(taken, signal);
    },
    serve: (take) => {
      this.#takeReport = take;
      return { [Symbol.dispose]: () => (this.#takeReport = undefined) };
    },
  };

  #takeReport: MemberReportHandler | undefined;

  open(): Consensus {
    const state = this.state;
    const counters = new StoreCounters();
    const limits = { ageMs: Infinity, minRevisions: 0 };
    const store = new ReplicatedStore({
      clock: systemClock,
      state,
      targets: this.#targets,
      leadership: createLeadershipView(this.#targets),
      transactionIds: createTransactionIds(),
      readStatistics: () =>
        readStatistics({
          state,
          counters,
          limits,
          disk,
          nowMs: 0,
          term: this.target?.term,
          leading: undefined,
        }),
      leaderTimeoutMs: 3_000,
    });
    const peers = new StoredPeerDirectory([]);
    peers.follow(store);
    this.#raft.join(this);
    return {
      store,
      membership: this.#createMembership(peers),
      reports: this.reports,
      disk: { report: disk, subscribe: () => () => undefined },
      port: 8443,
      helperPid: undefined,
      onApiConnection: () => undefined,
      listen: unsupported,
      leave: unsupported,
      close: () => Promise.resolve(),
    };
  }

  #createMembership(peers: StoredPeerDirectory): Membership {
    const raft = this.#raft;
    const listeners = new Set<() => void>();
    const onLeader = async <T>(work: () => T): Promise<T> => {
      await systemClock.sleep(1);
      if (raft.leader !== this) throw new ConsensusError('NotLeader', 'using the Raft configuration');
      return work();
    };
    const handOver = (isWanted: (other: Replica) => boolean): void => {
      const heir = raft.listCandidates().find((other) => other !== this && isWanted(other));
      if (heir === undefined) throw new ConsensusError('NoQuorum', 'transferring the leadership');
      raft.elect(heir);
    };
    return {
      peers,
      departures: new AnnouncedShutdowns(systemClock),
      listNodes: () =>
        onLeader(() =>
          peers.list().map(({ id, name }) => ({
            id,
            name,
            role: raft.roles.get(name) ?? 'spare',
            isLeader: name === this.name,
          })),
        ),
      assignRole: (name, role) =>
        onLeader(() => {
          if (name === this.name && role !== 'voter') {
            handOver(() => true);
            throw new ConsensusError(
              'NotLeader',
              `changing the role of ${name}, which handed leadership over`,
            );
          }
          if (role === 'voter' && !raft.isHeard(name)) throw new ConsensusError('Busy', `promoting ${name}`);
          raft.roles.set(name, role);
          raft.reconsider();
          for (const changed of listeners) changed();
        }),
      transferLeadership: (to) => onLeader(() => handOver(({ name }) => name === to)),
      canTakeOver: (name) => raft.isHeard(name),
      findRelay: () => undefined,
      lastHeard: () =>
        new Map(
          (raft.leader === this ? peers.list() : []).flatMap(({ name }) => {
            const heardMs = raft.isHeard(name) ? performance.now() : raft.heardMs.get(name);
            return heardMs === undefined ? [] : [[name, performance.now() - heardMs] as const];
          }),
        ),
      subscribe(changed) {
        listeners.add(changed);
        return () => listeners.delete(changed);
      },
      wasRemoved: () => false,
      add: unsupported,
      remove: unsupported,
      replace: unsupported,
      removeLeftover: unsupported,
    };
  }
}
