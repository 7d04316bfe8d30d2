import { memoize } from '../../base/memoize.ts';
import { mergeSubnets, parseRange, subnetsOfSpan } from '../../base/net/address-ranges.ts';
import { hostOfCidr } from '../../base/net/subnets.ts';
import { sha256Hex } from '../../base/sha256-hex.ts';
import type { NetworkAddressSet } from '../generated/network-address-set.ts';
import { matchesSelector, type Labels, type AclPeer } from '../label-selector.ts';
import { AclSizeBudget } from './allowance.ts';
import type { PolicyNic } from './compiled-policy.ts';

export type Peer = AclPeer;

const linkLocalAndMulticast = ['224.0.0.0/4', '255.255.255.255', 'fe80::/10', 'ff00::/8'];

export interface PeerSources {
  /** The network's gateways, each with the length of its subnet. */
  readonly gateways: readonly string[];
  /** All NICs that selectors can match. */
  readonly nics: readonly PolicyNic[];
  readonly getAddressSet: (namespace: string, name: string) => NetworkAddressSet | undefined;
  /** Returns undefined for an unknown namespace. */
  readonly getNamespaceLabels: (namespace: string) => Labels | undefined;
}

/** Resolves each peer's addresses once, however many rules name it. */
export class PeerAddressSets {
  readonly sets = new Map<string, readonly string[]>();
  readonly allowance = new AclSizeBudget();
  readonly #sources: PeerSources;
  readonly #nicsIn: ReadonlyMap<string, readonly PolicyNic[]>;
  readonly #missing = new Set<string>();

  constructor(sources: PeerSources) {
    this.#sources = sources;
    this.#nicsIn = Map.groupBy(sources.nics, ({ namespace }) => namespace);
  }

  /**
   * Returns the name of the peer's set, or undefined if its block or address set is unusable or the namespace has exceeded its
   * limits.
   */
  add(peer: Peer, namespaces: { readonly ofAcl: string; readonly ofNic: string }): string | undefined {
    const scope = peer.addressSet === undefined ? namespaces.ofNic : namespaces.ofAcl;
    const isEverywhere =
      (peer.ipBlock ?? peer.ipRange ?? peer.external ?? peer.namespaceSelector) !== undefined;
    const name = nameFromContentHash([isEverywhere ? '' : scope, peer]);
    if (this.sets.has(name)) return name;
    if (this.allowance.isExceeded(namespaces.ofAcl)) return undefined;
    const subnets = this.#missing.has(name) ? undefined : this.#resolve(peer, scope, namespaces.ofAcl);
    if (subnets === undefined) this.#missing.add(name);
    else this.sets.set(name, subnets);
    return subnets && name;
  }

  /** Returns the name of a set of these addresses, subnets and ranges. */
  addSpans(spans: readonly string[], payer: string): string {
    const name = nameFromContentHash(spans);
    if (this.sets.has(name) || this.allowance.isExceeded(payer)) return name;
    const subnets = mergeSubnets(spans.flatMap((span) => subnetsOfSpan(span) ?? []));
    this.allowance.spend(payer, 'addresses', subnets.length);
    this.sets.set(name, subnets);
    return name;
  }

  /** Excludes whole subnets, because each excluded address would add a hundred subnets to the set. */
  #listExternal(): readonly string[] {
    const { gateways, nics } = this.#sources;
    const inside = [
      ...gateways,
      ...linkLocalAndMulticast,
      ...nics.flatMap(({ otherAddresses }) => otherAddresses),
    ];
    return mergeSubnets([...mergeSubnets(['0.0.0.0/0', '::/0'], inside), ...gateways.map(hostOfCidr)]);
  }

  #resolve(peer: Peer, namespace: string, payer: string): readonly string[] | undefined {
    const { addressSet, ipBlock, instanceSelector = {}, namespaceSelector } = peer;
    const paid = (addresses: readonly string[]): readonly string[] => {
      this.allowance.spend(payer, 'addresses', addresses.length);
      return addresses;
    };
    if (ipBlock !== undefined) {
      const subnets = subnetsOfBlock(ipBlock);
      return subnets && paid(subnets);
    }
    if (peer.ipRange !== undefined) return paid(subnetsOfSpan(peer.ipRange) ?? []);
    if (peer.external !== undefined) return paid(this.#listExternal());
    if (addressSet !== undefined) {
      const set = this.#sources.getAddressSet(namespace, addressSet);
      const subnets = set && subnetsOf(set);
      return subnets && paid(subnets);
    }
    const isChosen = (name: string): boolean => {
      if (namespaceSelector === undefined) return name === namespace;
      const labels = this.#sources.getNamespaceLabels(name);
      return matchesSelector(namespaceSelector, { ...labels, 'kubernetes.io/metadata.name': name });
    };
    return mergeSubnets(
      paid(
        [...this.#nicsIn]
          .flatMap(([name, nics]) => (isChosen(name) ? nics : []))
          .filter(({ labels }) => matchesSelector(instanceSelector, labels))
          .flatMap(({ addresses, otherAddresses }) => [...addresses, ...otherAddresses]),
      ),
    );
  }
}

/**
 * Returns undefined if a subnet is invalid, such as a stored one with a zone. Memoized, because each exception can split a
 * block into a hundred subnets.
 */
const subnetsOfBlock = memoize(({ cidr, except = [] }: NonNullable<Peer['ipBlock']>) =>
  [cidr, ...except].every((one) => parseRange(one) !== undefined) ? mergeSubnets([cidr], except) : undefined,
);

/**
 * Returns undefined if any entry is invalid, because skipping it could admit a peer that it was meant to block. Memoized,
 * because a large set takes 100 ms and is needed for every launch.
 */
const subnetsOf = memoize((set: NetworkAddressSet) =>
  findBadEntry(set) === undefined ? mergeSubnets(set.spec.addresses ?? []) : undefined,
);

export function findBadEntry({ spec }: NetworkAddressSet): string | undefined {
  return spec.addresses?.find((entry) => parseRange(entry) === undefined);
}

export function nameFromContentHash(value: unknown): string {
  return sha256Hex(JSON.stringify(value)).slice(0, 24);
}
