import { parseJson } from '../../base/json-object.ts';
import type { Secret } from '../builtin.ts';
import { decodeSecretText, encodeSecretText } from '../formats/secret-text.ts';
import type { ClusterLink } from '../generated/cluster-link.ts';
import { clusterLinks } from '../generated/resources.ts';
import { systemNamespace } from '../names.ts';
import { linkTokenSecretName } from './link.ts';

/** A link's own key and the peer that it trusts. Stored in a Secret, so that permission to write the link's status cannot install a key. */
export interface LinkRecord {
  /** The ClusterLink's uid, so that a new link with the same name inherits nothing. */
  readonly uid: string;
  /** This cluster's key for the link, with a self-signed certificate: only the key is checked. Absent for a public link. */
  readonly own?: { readonly certPem: string; readonly keyPem: string };
  /** The token's secret, until the token is used. */
  readonly secret?: string | undefined;
  readonly peer?: LinkPeer;
  /** Set for a public link once its fingerprint is confirmed. */
  readonly site?: PublicSiteTrust;
}

export interface LinkPeer {
  /** SHA-256 of the peer's public key for this link, in lower-case hex. */
  readonly fingerprint: string;
  /** The TLS server name for which the peer presents that key. */
  readonly serverName: string;
  readonly addresses: readonly string[];
}

export interface PublicSiteTrust {
  /** The fingerprint that the user confirmed. */
  readonly confirmed: string;
  /** PEM of the CAs that the site currently trusts. */
  readonly authorities: readonly string[];
  /** SHA-256 of the keys of the members that last responded. These keys survive a CA rotation. */
  readonly memberKeys: readonly string[];
}

const recordKey = 'link.json';

export function linkRecordSecretName(linkName: string): {
  readonly namespace: string;
  readonly name: string;
} {
  return { namespace: systemNamespace, name: `link-key-${linkName}` };
}

export function buildLinkRecordSecret(link: ClusterLink, record: LinkRecord): Secret {
  return buildOwned(link, linkRecordSecretName(link.metadata.name), {
    [recordKey]: encodeSecretText(JSON.stringify(record)),
  });
}

/** Returns undefined if there is no record, or if it belongs to another link. */
export function readLinkRecord(link: ClusterLink, secret: Secret | undefined): LinkRecord | undefined {
  const record = parseJson(decodeSecretText(secret?.data?.[recordKey])) as LinkRecord | undefined; // only members write it
  return record?.uid === link.metadata.uid ? record : undefined;
}

export function buildLinkTokenSecret(link: ClusterLink, token: string): Secret {
  return buildOwned(link, linkTokenSecretName(link.metadata.name), { token: encodeSecretText(token) });
}

export function readLinkTokenSecret(secret: Secret | undefined): string | undefined {
  const token = secret?.data?.['token'];
  return token === undefined ? undefined : decodeSecretText(token);
}

/** The link owns the Secret, so the Secret is deleted with it. */
function buildOwned(link: ClusterLink, place: Secret['metadata'], data: Record<string, string>): Secret {
  const { name, uid = '' } = link.metadata;
  const owner = { apiVersion: clusterLinks.apiVersion, kind: clusterLinks.kind, name, uid };
  return { apiVersion: 'v1', kind: 'Secret', metadata: { ...place, ownerReferences: [owner] }, data };
}
