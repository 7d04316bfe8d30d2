import { createSecureContext, type SecureContext } from 'node:tls';
import type { Secret } from '../../api/builtin.ts';
import type { ClusterLink } from '../../api/generated/cluster-link.ts';
import { linkRecordSecretName, readLinkRecord, type LinkRecord } from '../../api/link/link-secrets.ts';
import { acceptsInboundRequests, linkUserName, parseLinkServerName } from '../../api/link/link.ts';
import { musterGroup } from '../../api/meta.ts';
import { readPeerCertificate, type PeerCertificateSource } from '../../base/net/read-peer-certificate.ts';
import type { StoredEntry, StoreReader } from '../../consensus/store/store.ts';
import { followEntries } from '../registry/follow-prefix.ts';
import { storageKey, storagePrefix } from '../registry/storage-key.ts';
import { decodeStoredJson } from '../schema/decode-json.ts';
import { keyFingerprint, type Authenticator } from './client-certificate.ts';
import { authenticatedGroup, unauthorized } from './user.ts';

export interface KnownLink {
  readonly link: ClusterLink;
  readonly record: LinkRecord;
  /** Returns a TLS context with the link's key, for either end of a connection. Undefined if there is no usable key. */
  context(): SecureContext | undefined;
}

/** The links in this member's store, excluding those that are being deleted. */
export interface ClusterLinkCache {
  find(name: string): KnownLink | undefined;
  /** Returns the link that accepts connections for this TLS server name. */
  answering(serverName: string): KnownLink | undefined;
  /** Calls back when a link or its record changes. Returns a function that unsubscribes. */
  subscribe(changed: () => void): () => void;
}

const linkPrefix = storagePrefix(musterGroup, 'clusterlinks');
const recordKeyOf = (name: string): string =>
  storageKey(storagePrefix('', 'secrets'), linkRecordSecretName(name));

export function createClusterLinkCache(store: StoreReader): ClusterLinkCache {
  const read = new Map<string, { readonly revisions: string; readonly known: KnownLink | undefined }>();
  const find: ClusterLinkCache['find'] = (name) => {
    const link = store.get(linkPrefix + name);
    const record = store.get(recordKeyOf(name));
    if (link === undefined || record === undefined) return void read.delete(name);
    const revisions = `${link.revision} ${record.revision}`;
    if (read.get(name)?.revisions !== revisions)
      read.set(name, { revisions, known: decodeLink(link, record) });
    return read.get(name)?.known;
  };
  return {
    find,
    answering(serverName) {
      const { name, uid } = parseLinkServerName(serverName) ?? {};
      const known = name === undefined ? undefined : find(name);
      return known !== undefined && known.record.uid === uid && acceptsInboundRequests(known.link)
        ? known
        : undefined;
    },
    subscribe(changed) {
      const stops = [linkPrefix, recordKeyOf('')].map((prefix) =>
        followEntries(store, prefix, { clear: changed, put: changed }),
      );
      return () => {
        for (const stop of stops) stop();
      };
    },
  };
}

function decodeLink(linkEntry: StoredEntry, recordEntry: StoredEntry): KnownLink | undefined {
  const link = decodeStoredJson(linkEntry.value) as ClusterLink; // the ClusterLink was validated when stored
  const record = readLinkRecord(link, decodeStoredJson(recordEntry.value) as Secret); // the Secret was validated when stored
  if (record === undefined || link.metadata.deletionTimestamp !== undefined) return undefined;
  let context: SecureContext | undefined;
  return { link, record, context: () => (context ??= buildLinkContext(record)) };
}

export function buildLinkContext({ own }: LinkRecord): SecureContext | undefined {
  try {
    return own && createSecureContext({ cert: own.certPem, key: own.keyPem });
  } catch {
    return undefined; // The Secret was edited and is invalid. Only this link fails, and its other side reports Unauthenticated.
  }
}

/** Returns the TLS server name (SNI) that the client sent, or an empty string. */
export function serverNameOf(connection: PeerCertificateSource | undefined): string {
  const { servername } = (connection ?? {}) as { readonly servername?: unknown }; // only TLS sockets have a servername
  return typeof servername === 'string' ? servername : '';
}

/**
 * A client that sends a link's server name must hold the key pinned for that link, or it is rejected. The certificate's
 * other contents are ignored, so it cannot claim any other identity.
 */
export function withLinkAuthentication(links: ClusterLinkCache, others: Authenticator): Authenticator {
  const keys = new WeakMap<PeerCertificateSource, string | undefined>();
  return (connection) => {
    const serverName = serverNameOf(connection);
    if (connection === undefined || parseLinkServerName(serverName) === undefined) return others(connection);
    if (!keys.has(connection)) keys.set(connection, readPeerKeySha256(connection));
    const known = links.answering(serverName);
    const pinned = known?.record.peer?.fingerprint;
    if (known === undefined || pinned === undefined || pinned !== keys.get(connection)) throw unauthorized();
    const { metadata, spec } = known.link;
    // The schema already rejects these groups. This is a second guard against a link becoming a member or an administrator.
    const groups = (spec.groups ?? []).filter((group) => !group.startsWith('system:'));
    return { name: linkUserName(metadata.name), groups: [...groups, authenticatedGroup] };
  };
}

/** Returns the SHA-256 of the peer's key, as proven by the handshake. */
export function readPeerKeySha256(connection: PeerCertificateSource | undefined): string | undefined {
  try {
    const certificate = readPeerCertificate(connection);
    return certificate && keyFingerprint(certificate);
  } catch {
    return undefined; // An unknown client's key may be of a type that cannot be exported. No pinned key is.
  }
}
