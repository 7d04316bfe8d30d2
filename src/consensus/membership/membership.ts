import type { AnnouncedShutdowns } from './departures.ts';

/** A member as the consensus layer sees it. Its key is its identity, and its address may change. */
export interface Peer {
  /** The Raft node id: an unsigned 64-bit number in decimal. The member that bootstraps has 1. */
  readonly id: string;
  readonly name: string;
  /** The previous name, which stays reserved while objects refer to it. */
  readonly formerName?: string;
  /** `host:port` of the member's one port. */
  readonly address: string;
  /** SHA-256 of the member's public key (DER SubjectPublicKeyInfo), lower-case hex. */
  readonly publicKeySha256: string;
  /** The failure domain as dqlite wants it: a number, 0 for "default". */
  readonly failureDomain: number;
  /** The address was edited offline, and stays until the member reports another. */
  readonly isEdited?: true;
}

/** The cluster's members. Stored in the store, and mirrored in a file for use at startup. */
export interface PeerDirectory {
  list(): readonly Peer[];
  findById(id: string): Peer | undefined;
  /** Also matches the former name of a member that is being renamed. */
  findByName(name: string): Peer | undefined;
  findByPublicKey(publicKeySha256: string): Peer | undefined;
  /** Calls back after each change. Returns a function that unsubscribes. */
  subscribe(changed: () => void): () => void;
}

export type DatabaseRole = 'spare' | 'stand-by' | 'voter';

export interface DatabaseNode {
  readonly id: string;
  readonly name: string;
  readonly role: DatabaseRole;
  readonly isLeader: boolean;
}

export interface RemoveOptions {
  /** The removal was forced: the user gave up the member's data, and its host may still be running. */
  readonly isForced?: boolean;
  /** An attacker may have the member's disk, so the cluster's keys must be rotated. */
  readonly isCompromised?: boolean;
}

/** Changes the Raft configuration. All methods throw `NotLeader` on other members than the leader. */
export interface Membership {
  readonly peers: PeerDirectory;
  /** Returns the leader's Raft configuration. Members that have not rejoined it are listed as spares. */
  listNodes(signal: AbortSignal): Promise<readonly DatabaseNode[]>;
  /** Adds the peer to the directory, and to Raft as a spare. Idempotent. */
  add(peer: Peer, signal: AbortSignal): Promise<void>;
  /** Removes the peer, and leaves a tombstone so that its ID cannot return. Its host then resets itself, unless the removal was forced. */
  remove(name: string, signal: AbortSignal, options?: RemoveOptions): Promise<void>;
  /**
   * Gives a member that lost its database a new ID, as a spare, because it could vote twice under the old one. Returns
   * the updated peer.
   */
  replace(id: string, signal: AbortSignal): Promise<Peer>;
  /** Whether the key belonged to a removed member. Its host can rejoin only with a new key. */
  wasRemoved(publicKeySha256: string): boolean;
  /** Removes a Raft node that has no member. Rejects one that has. */
  removeLeftover(id: string, signal: AbortSignal): Promise<void>;
  assignRole(name: string, role: DatabaseRole, signal: AbortSignal): Promise<void>;
  transferLeadership(to: string, signal: AbortSignal): Promise<void>;
  /**
   * Whether the leader hears the member in this term, and has not lately tried a transfer to it. Ask before each transfer
   * that may be repeated, because one that fails still ends the term.
   */
  canTakeOver(member: string): boolean;
  /**
   * Returns the milliseconds since the leader last heard from each member. Members not heard in this term are absent.
   * Empty on followers.
   */
  lastHeard(): ReadonlyMap<string, number>;
  /** Returns the member through which this one follows the leader, unless it does so directly. */
  findRelay(member: string): string | undefined;
  /** Calls back after each change of nodes or roles through this member. Returns a function that unsubscribes. */
  subscribe(changed: () => void): () => void;
  /** The members that have announced a stop to this leader. Their roles are reassigned first. */
  readonly departures: AnnouncedShutdowns;
}
