import type { Secret } from '../builtin.ts';
import { decodeSecretText, encodeSecretText } from '../formats/secret-text.ts';
import type { ClusterLink } from '../generated/cluster-link.ts';
import { clusterLinks } from '../generated/resources.ts';
import { systemNamespace } from '../names.ts';
import { linkTokenPlace } from './link.ts';

/**
 * Whom a link trusts, and with what it proves itself. It stands in a Secret and not in the link's status: who may write
 * that must not be able to put a key of their own there.
 */
export interface LinkRecord {
  /** Of the ClusterLink: a later one of the same name inherits nothing. */
  readonly uid: string;
  /** Signed by itself; only the key counts. A public link has none. */
  readonly own?: { readonly certPem: string; readonly keyPem: string };
  /** What the token carries, until it is used. */
  readonly secret?: string | undefined;
  readonly peer?: LinkPeer;
  /** Of a public link, once its fingerprint is confirmed. */
  readonly site?: PublicSite;
}

export interface LinkPeer {
  /** SHA-256 of its public key for this link, lower-case hex. */
  readonly fingerprint: string;
  /** For which it shows that key. */
  readonly serverName: string;
  readonly addresses: readonly string[];
}

export interface PublicSite {
  /** The fingerprint from which all of this was learnt. */
  readonly confirmed: string;
  /** PEM of those that count there now. */
  readonly authorities: readonly string[];
  /** SHA-256 of the keys of the members that answered last, which keep them when their authority is exchanged. */
  readonly memberKeys: readonly string[];
}

const recordKey = 'link.json';

export function linkRecordPlace(linkName: string): { readonly namespace: string; readonly name: string } {
  return { namespace: systemNamespace, name: `link-key-${linkName}` };
}

export function buildLinkRecordSecret(link: ClusterLink, record: LinkRecord): Secret {
  return buildOwned(link, linkRecordPlace(link.metadata.name), {
    [recordKey]: encodeSecretText(JSON.stringify(record)),
  });
}

/** Undefined where there is none, or it is that of another link. */
export function readLinkRecord(link: ClusterLink, secret: Secret | undefined): LinkRecord | undefined {
  try {
    const record = JSON.parse(decodeSecretText(secret?.data?.[recordKey])) as LinkRecord; // only members write it
    return record.uid === link.metadata.uid ? record : undefined;
  } catch {
    return undefined; // A parser's message would quote the key.
  }
}

export function buildLinkTokenSecret(link: ClusterLink, token: string): Secret {
  return buildOwned(link, linkTokenPlace(link.metadata.name), { token: encodeSecretText(token) });
}

export function readLinkTokenSecret(secret: Secret | undefined): string | undefined {
  const token = secret?.data?.['token'];
  return token === undefined ? undefined : decodeSecretText(token);
}

/** It goes when the link does. */
function buildOwned(link: ClusterLink, place: Secret['metadata'], data: Record<string, string>): Secret {
  const { name, uid = '' } = link.metadata;
  const owner = { apiVersion: clusterLinks.apiVersion, kind: clusterLinks.kind, name, uid };
  return { apiVersion: 'v1', kind: 'Secret', metadata: { ...place, ownerReferences: [owner] }, data };
}
