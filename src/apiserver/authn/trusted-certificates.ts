import { listFingerprints } from '../../api/access/trusted-certificate.ts';
import type { Identity } from '../../api/generated/identity.ts';
import { identities } from '../../api/generated/resources.ts';
import type { Clock } from '../../base/clock.ts';
import { readPeerCertificate } from '../../base/net/read-peer-certificate.ts';
import { sha256Hex } from '../../base/sha256-hex.ts';
import type { StoreReader } from '../../consensus/store/store.ts';
import { followEntries } from '../registry/follow-prefix.ts';
import { prefixOf } from '../registry/storage-key.ts';
import { decodeStoredJson } from '../schema/decode-json.ts';
import type { Authenticator } from './client-certificate.ts';
import type { IdentityCache } from './identities.ts';

interface TrustedDeps {
  readonly store: StoreReader;
  readonly clock: Clock;
  readonly identities: IdentityCache;
}

interface Holder {
  readonly name: string;
  readonly uid: string;
  readonly fingerprints: readonly string[];
}

/**
 * Also accepts the certificates in `spec.certificates` of an Identity. They are consulted only after `others` has refused:
 * certificates are public, so listing a member's or an administrator's certificate must not change which user it identifies.
 */
export function withTrustedCertificates(deps: TrustedDeps, others: Authenticator): Authenticator {
  let holders: ReadonlyMap<string, Holder> | undefined;
  return (connection) => {
    try {
      return others(connection);
    } catch (refusal) {
      const certificate = readPeerCertificate(connection);
      if (certificate === undefined) throw refusal;
      holders ??= followHolders(deps.store);
      const fingerprint = sha256Hex(certificate.raw);
      const holder = holders.values().find(({ fingerprints }) => fingerprints.includes(fingerprint));
      const user = holder && deps.identities.find(holder.name, holder.uid);
      const nowMs = deps.clock.now();
      const isValid =
        nowMs >= certificate.validFromDate.getTime() && nowMs <= certificate.validToDate.getTime();
      if (user === undefined || !isValid) throw refusal;
      return user;
    }
  };
}

/** Returns the Identities that have certificates, by storage key. The map is kept current until the store closes. */
function followHolders(store: StoreReader): ReadonlyMap<string, Holder> {
  const holders = new Map<string, Holder>();
  followEntries(store, prefixOf(identities), {
    clear: () => holders.clear(),
    put(key, entry) {
      const identity = entry && (decodeStoredJson(entry.value) as Identity); // the Identity was validated when stored
      const fingerprints = listFingerprints(identity);
      if (identity === undefined || fingerprints.length === 0) holders.delete(key);
      else holders.set(key, { name: identity.metadata.name, uid: identity.metadata.uid ?? '', fingerprints });
    },
  });
  return holders;
}
