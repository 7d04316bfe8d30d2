import type { Clock } from '../../base/clock.ts';
import { createDeadline } from '../../base/deadline.ts';
import type { Logger } from '../../base/logger.ts';
import { isNotLeader, type DatabaseClient, type RaftNode } from '../engine/database.ts';
import { ConsensusError } from '../consensus-error.ts';
import type { LeadershipManager } from '../store/leading/leadership-manager.ts';
import type { WritableStore } from '../store/writable-store.ts';
import type { AnnouncedShutdowns } from './departures.ts';
import type {
  DatabaseNode,
  DatabaseRole,
  Membership,
  Peer,
  PeerDirectory,
  RemoveOptions,
} from './membership.ts';
import {
  createNodeId,
  decodeTombstone,
  encodePeer,
  encodeTombstone,
  peersPrefix,
  tombstonesPrefix,
  type RemovalState,
} from './peer-entry.ts';
import { successorSilenceMs } from './raft-handover.ts';
import { RecentSuccessors } from './recent-successors.ts';
import { type ConfigurationChanges, retryConcurrentChanges } from './retry-concurrent-changes.ts';

export interface RaftMembershipOptions {
  readonly self: Peer;
  readonly peers: PeerDirectory;
  readonly store: WritableStore;
  readonly database: DatabaseClient;
  readonly keeper: LeadershipManager;
  readonly departures: AnnouncedShutdowns;
  readonly heardMs: () => ReadonlyMap<string, number>;
  readonly relays: ReadonlyMap<string, string>;
  readonly clock: Clock;
  readonly logger: Logger;
}

const transferLimitMs = 5_000;

/**
 * Changes the peer directory in the store and the Raft configuration in dqlite, in an order that survives a crash
 * between the two.
 */
export class RaftMembership implements Membership {
  readonly peers: PeerDirectory;
  readonly departures: AnnouncedShutdowns;
  readonly #options: RaftMembershipOptions;
  readonly #listeners = new Set<() => void>();
  readonly #recentSuccessors: RecentSuccessors;

  constructor(options: RaftMembershipOptions) {
    this.#options = options;
    this.peers = options.peers;
    this.departures = options.departures;
    this.#recentSuccessors = new RecentSuccessors(options.clock);
  }

  async listNodes(signal: AbortSignal): Promise<readonly DatabaseNode[]> {
    const nodes = await this.#onLeader('listing the database nodes', signal, (database) =>
      database.cluster(signal),
    );
    const known = nodes.map(({ id, address, role }) => ({
      id,
      name: this.peers.findById(id)?.name ?? address,
      role,
      isLeader: id === this.#options.self.id,
    }));
    // After a recovery from quorum loss, members remain in the directory but re-enter the Raft configuration only when they
    // return.
    const isMissing = (peer: Peer): boolean => nodes.every(({ id }) => id !== peer.id);
    const missing = this.peers.list().filter(isMissing);
    return [
      ...known,
      ...missing.map(({ id, name }) => ({ id, name, role: 'spare' as const, isLeader: false })),
    ];
  }

  async add(peer: Peer, signal: AbortSignal): Promise<void> {
    await this.#change(`adding member ${peer.name}`, signal, async (database) => {
      // The peer directory is written first. Without its entry the new node could not be reached, and Raft would wait
      // for it.
      await this.#enter(peer, signal);
      const nodes = await database.cluster(signal);
      if (nodes.some(({ id }) => id === peer.id)) return;
      await database.addNode(peer.id, raftAddress(peer.id), signal);
      this.#options.logger.info({ member: peer.name, id: peer.id }, 'added a member as a spare');
    });
  }

  async remove(name: string, signal: AbortSignal, options: RemoveOptions = {}): Promise<void> {
    await this.#change(`removing member ${name}`, signal, async (database) => {
      // The directory entry is deleted last, so a missing entry means that the removal is complete and this is a repeat.
      const peer = this.peers.findByName(name);
      if (peer === undefined) return;
      const node = await findNode(database, peer.id, signal);
      if (node !== undefined) {
        await this.#leaveOffice(peer, database, signal);
        await changeRole(database, node, 'spare', signal);
        await database.removeNode(peer.id, signal);
      }
      await this.#strike(peer, options, signal);
      this.#options.logger.info({ member: name, id: peer.id, ...options }, 'removed a member');
    });
  }

  async replace(id: string, signal: AbortSignal): Promise<Peer> {
    return await this.#change(`giving the member with id ${id} a new one`, signal, async (database) => {
      const peer = this.peers.findById(id);
      if (peer === undefined || id === this.#options.self.id) {
        throw new ConsensusError('Fenced', `replacing the id ${id}, which belongs to no other member`);
      }
      const node = await findNode(database, id, signal);
      if (node !== undefined) {
        // Remove its vote first, so that no quorum relies on the lost log.
        await changeRole(database, node, 'spare', signal);
        await database.removeNode(id, signal);
      }
      const fresh = { ...peer, id: createNodeId() };
      const operations = [
        { kind: 'put', key: tombstonesPrefix + id, value: encodeTombstone(peer, 'replaced') },
        { kind: 'delete', key: peersPrefix + id },
        { kind: 'put', key: peersPrefix + fresh.id, value: encodePeer(fresh) },
      ] as const;
      const conditions = [{ key: tombstonesPrefix + id, revision: 0 }];
      const { kind } = await this.#options.store.commit({ conditions, operations }, signal);
      if (kind === 'conflict')
        throw new ConsensusError('NotLeader', `replacing the id ${id} twice at a time`);
      await database.addNode(fresh.id, raftAddress(fresh.id), signal);
      this.#options.logger.info(
        { member: peer.name, from: id, to: fresh.id },
        'a member rejoins with an empty database',
      );
      return fresh;
    });
  }

  wasRemoved(publicKeySha256: string): boolean {
    const { entries } = this.#options.store.range(tombstonesPrefix);
    return entries.some(({ value }) => {
      const tombstone = decodeTombstone(value);
      return tombstone.reason === 'removed' && tombstone.publicKeySha256 === publicKeySha256;
    });
  }

  async removeLeftover(id: string, signal: AbortSignal): Promise<void> {
    await this.#change(`removing the Raft node ${id}`, signal, async (database) => {
      const peer = this.peers.findById(id);
      if (peer !== undefined) {
        throw new ConsensusError(
          'Fenced',
          `removing the Raft node ${id}, which belongs to member ${peer.name}`,
        );
      }
      const node = await findNode(database, id, signal);
      if (node === undefined) return;
      await changeRole(database, node, 'spare', signal);
      await database.removeNode(id, signal);
      this.#options.logger.info({ id }, 'removed a leftover Raft node');
    });
  }

  async assignRole(name: string, role: DatabaseRole, signal: AbortSignal): Promise<void> {
    await this.#change(`making member ${name} a ${role}`, signal, async (database) => {
      const peer = this.#find(name);
      const node = await findNode(database, peer.id, signal);
      if (node === undefined) {
        throw new ConsensusError('NotLeader', `finding member ${name} in the Raft configuration`);
      }
      if (node.role === role) return;
      if (role !== 'voter') await this.#leaveOffice(peer, database, signal);
      await changeRole(database, node, role, signal);
      this.#options.keeper.recountVoters();
      this.#options.logger.info({ member: name, from: node.role, to: role }, 'changed a database role');
    });
  }

  async transferLeadership(to: string, signal: AbortSignal): Promise<void> {
    const doing = `transferring leadership to member ${to}`;
    await this.#onLeader(doing, signal, async (database) => {
      await this.#handOver(to, this.#find(to).id, database);
    });
  }

  /**
   * Uses its own deadline, because the caller's signal often aborts with this member's term, which ends before the
   * transfer.
   */
  async #handOver(name: string, id: string, database: ConfigurationChanges): Promise<void> {
    const { keeper, clock } = this.#options;
    using deadline = createDeadline(clock, transferLimitMs, `transferring leadership to member ${name}`);
    this.#recentSuccessors.add(name);
    await keeper.handOver(name, () => database.transfer(id, deadline.signal));
  }

  canTakeOver(member: string): boolean {
    const silenceMs = this.lastHeard().get(member) ?? Infinity;
    return silenceMs < successorSilenceMs && !this.#recentSuccessors.has(member);
  }

  findRelay(member: string): string | undefined {
    return this.#options.relays.get(member);
  }

  lastHeard(): ReadonlyMap<string, number> {
    const { keeper, clock, self, heardMs } = this.#options;
    const { term } = keeper;
    if (term === undefined) return new Map();
    const nowMs = clock.monotonicMs();
    const heard = heardMs();
    const silences = this.peers.list().flatMap(({ id, name }): (readonly [string, number])[] => {
      if (id === self.id) return [[name, 0]];
      const lastMs = heard.get(name);
      // Ignore contacts from before this term: they do not show whether the member was reachable since.
      return lastMs === undefined || lastMs < term.startedMs ? [] : [[name, Math.max(0, nowMs - lastMs)]];
    });
    return new Map(silences);
  }

  subscribe(changed: () => void): () => void {
    this.#listeners.add(changed);
    return () => this.#listeners.delete(changed);
  }

  async #change<T>(
    doing: string,
    signal: AbortSignal,
    run: (database: ConfigurationChanges) => Promise<T>,
  ): Promise<T> {
    try {
      return await this.#onLeader(doing, signal, run);
    } finally {
      // Notify on failure too, because the change may have been partly applied.
      for (const changed of [...this.#listeners]) changed();
    }
  }

  /** Uses a separate connection, because a promotion waits for the node to catch up and must not block commits. */
  async #onLeader<T>(
    doing: string,
    signal: AbortSignal,
    run: (database: ConfigurationChanges) => Promise<T>,
  ): Promise<T> {
    if (this.#options.keeper.term === undefined) throw new ConsensusError('NotLeader', doing);
    const database = await this.#options.database.connect(signal);
    try {
      return await run(retryConcurrentChanges(database, this.#options.clock));
    } catch (error) {
      if (isNotLeader(error)) throw new ConsensusError('NotLeader', doing, { cause: error });
      throw error;
    } finally {
      database.close();
    }
  }

  async #enter(peer: Peer, signal: AbortSignal): Promise<void> {
    const { store } = this.#options;
    const doing = `adding member ${peer.name} with id ${peer.id}`;
    const namesake = this.peers.findByName(peer.name);
    if (store.get(tombstonesPrefix + peer.id) !== undefined) {
      throw new ConsensusError('Fenced', `${doing}, which was removed and cannot rejoin`);
    }
    if (this.wasRemoved(peer.publicKeySha256)) {
      throw new ConsensusError('Fenced', `${doing}, whose key belongs to a removed member`);
    }
    if (namesake !== undefined && namesake.id !== peer.id) {
      throw new ConsensusError('Fenced', `${doing}: the name belongs to another member`);
    }
    const key = peersPrefix + peer.id;
    const value = encodePeer(peer);
    const stored = store.get(key);
    if (stored !== undefined && Buffer.compare(stored.value, value) === 0) return;
    const conditions = [
      { key, revision: stored?.revision ?? 0 },
      { key: tombstonesPrefix + peer.id, revision: 0 },
    ];
    const { kind } = await store.commit({ conditions, operations: [{ kind: 'put', key, value }] }, signal);
    if (kind === 'conflict') throw new ConsensusError('Fenced', `${doing} while its entry changed`);
  }

  async #strike(peer: Peer, { isForced, isCompromised }: RemoveOptions, signal: AbortSignal): Promise<void> {
    const farewell: RemovalState = {
      ...(isForced === true ? {} : { isReleased: true }),
      ...(isCompromised === true ? { hasKeys: true } : {}),
    };
    const operations = [
      { kind: 'put', key: tombstonesPrefix + peer.id, value: encodeTombstone(peer, 'removed', farewell) },
      { kind: 'delete', key: peersPrefix + peer.id },
    ] as const;
    await this.#options.store.commit({ conditions: [], operations }, signal);
  }

  /**
   * If `peer` is this leader, transfers the leadership and throws, so that the next leader makes the change. A leader that
   * gave up its own vote would stop the cluster.
   */
  async #leaveOffice(peer: Peer, database: ConfigurationChanges, signal: AbortSignal): Promise<void> {
    if (peer.id !== this.#options.self.id) return;
    const others = (await database.cluster(signal))
      .filter(({ id, role }) => role === 'voter' && id !== peer.id)
      .map(({ id, address }) => ({ id, name: this.peers.findById(id)?.name ?? address }));
    if (others.length === 0) {
      throw new ConsensusError('NoQuorum', `taking the vote of ${peer.name}, the only voter`);
    }
    const successor = others.find(({ name }) => this.canTakeOver(name));
    if (successor === undefined) {
      throw new ConsensusError('Busy', `waiting for a voter that can take the leadership from ${peer.name}`);
    }
    await this.#handOver(successor.name, successor.id, database);
    throw new ConsensusError('NotLeader', `changing the role of ${peer.name}, which handed leadership over`);
  }

  #find(name: string): Peer {
    const peer = this.peers.findByName(name);
    if (peer === undefined) throw new ConsensusError('NotLeader', `finding member ${name} in the directory`);
    return peer;
  }
}

export function raftAddress(id: string): string {
  return `member:${id}`;
}

async function findNode(
  database: ConfigurationChanges,
  id: string,
  signal: AbortSignal,
): Promise<RaftNode | undefined> {
  return (await database.cluster(signal)).find((node) => node.id === id);
}

/** A voter goes through stand-by, so that it stops voting before it stops replicating. */
async function changeRole(
  database: ConfigurationChanges,
  node: RaftNode,
  role: DatabaseRole,
  signal: AbortSignal,
): Promise<void> {
  if (node.role === role) return;
  if (node.role === 'voter' && role === 'spare') await database.assignRole(node.id, 'stand-by', signal);
  await database.assignRole(node.id, role, signal);
}
