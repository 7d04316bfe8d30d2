import type { StoreReader } from '../store/store.ts';
import type { Peer, PeerDirectory } from './membership.ts';
import { decodePeer, peersPrefix } from './peer-entry.ts';

/**
 * The peers in the store. Until this member's store has any, it lists the peers that it was started with, which it needs to
 * reach the others and fill its store.
 */
export class StoredPeerDirectory implements PeerDirectory {
  readonly #listeners = new Set<() => void>();
  #peers: readonly Peer[];

  constructor(initial: readonly Peer[]) {
    this.#peers = initial;
  }

  list(): readonly Peer[] {
    return this.#peers;
  }

  findById(id: string): Peer | undefined {
    return this.#peers.find((peer) => peer.id === id);
  }

  findByName(name: string): Peer | undefined {
    const isCalled = (peer: Peer): boolean => peer.name === name;
    return this.#peers.find(isCalled) ?? this.#peers.find(({ formerName }) => formerName === name);
  }

  findByPublicKey(publicKeySha256: string): Peer | undefined {
    return this.#peers.find((peer) => peer.publicKeySha256 === publicKeySha256);
  }

  subscribe(changed: () => void): () => void {
    this.#listeners.add(changed);
    return () => this.#listeners.delete(changed);
  }

  /** Follows the store from now on. Restarts the watch when a snapshot ends it. */
  follow(store: StoreReader): void {
    this.#read(store);
    store.watch(
      peersPrefix,
      store.revision,
      (_revision, changes) => {
        if (changes.length > 0) this.#read(store);
      },
      (error) => {
        if (error.code === 'Compacted') this.follow(store);
      },
    );
  }

  #read(store: StoreReader): void {
    const peers = store.range(peersPrefix).entries.map(({ value }) => decodePeer(value));
    if (peers.length === 0) return;
    const edited = new Map(this.#peers.filter(({ isEdited }) => isEdited).map((peer) => [peer.id, peer]));
    this.#peers = peers.map((peer) => keepEdited(peer, edited.get(peer.id)));
    for (const changed of [...this.#listeners]) changed();
  }
}

/**
 * Prefers an address that an operator edited offline. The store keeps the old one until that member registers its new address,
 * which it can do only once the others reach it.
 */
function keepEdited(stored: Peer, edited: Peer | undefined): Peer {
  if (edited === undefined || edited.address === stored.address) return stored;
  return { ...stored, address: edited.address, isEdited: true };
}
