import { randomBytes } from 'node:crypto';
import type { Peer } from './membership.ts';

/** The store keys of the consensus layer. No higher layer reads or writes under this prefix. */
export const peersPrefix = '/muster/peers/';
export const tombstonesPrefix = '/muster/tombstones/';
export const epochKey = '/muster/epoch';

/** Why a Raft id was retired. */
export type TombstoneReason =
  /** The member was removed from the cluster. */
  | 'removed'
  /** The member continues under another id, because its database was lost or must be replicated again. */
  | 'replaced'
  /** The cluster was restored from a backup on another host. */
  | 'restored';

export interface Tombstone extends Peer {
  readonly reason: TombstoneReason;
  /** The member left cleanly and held no unique data, so its host may be reset. */
  readonly isReleased?: true;
  /** An attacker may have the member's disk, and the cluster's keys have not been rotated yet. */
  readonly hasKeys?: true;
}

export type RemovalState = Pick<Tombstone, 'hasKeys' | 'isReleased'>;

/**
 * Increases when the cluster is recreated from one copy, after quorum loss or from a backup. Later writes of an
 * earlier epoch are ignored.
 */
export interface Epoch {
  readonly epoch: number;
  readonly reason: 'recovered' | 'restored';
  /** RFC 3339. */
  readonly since: string;
}

export function encodeTombstone(
  peer: Peer,
  reason: TombstoneReason,
  { isReleased, hasKeys }: RemovalState = {},
): Uint8Array {
  const { id, name, address, publicKeySha256, failureDomain } = peer;
  const tombstone = { id, name, address, publicKeySha256, failureDomain, reason, isReleased, hasKeys };
  return Buffer.from(JSON.stringify(tombstone));
}

/** Tombstones from earlier releases have no reason. All of those were written by a removal. */
export function decodeTombstone(value: Uint8Array): Tombstone {
  const tombstone = JSON.parse(Buffer.from(value).toString('utf8')) as Peer & Partial<Tombstone>;
  return { ...tombstone, reason: tombstone.reason ?? 'removed' };
}

export function decodeEpoch(value: Uint8Array): Epoch {
  return JSON.parse(Buffer.from(value).toString('utf8')) as Epoch;
}

export function encodePeer(peer: Peer): Uint8Array {
  const { id, name, formerName, address, publicKeySha256, failureDomain } = peer;
  return Buffer.from(JSON.stringify({ id, name, formerName, address, publicKeySha256, failureDomain }));
}

export function decodePeer(value: Uint8Array): Peer {
  return JSON.parse(Buffer.from(value).toString('utf8')) as Peer;
}

/** Returns 63 random bits, so that an id is never reused, even after a restore. The ids 0 and 1 are reserved. */
export function createNodeId(): string {
  const id = randomBytes(8).readBigUInt64BE() >> 1n;
  return id > 1n ? id.toString() : createNodeId();
}
