import { parseLinkServerName } from '../../api/link/link.ts';
import { asObject, parseJson } from '../../base/json-object.ts';
import { parseAddress } from './address.ts';

/** What a cluster needs to link to another, encoded as one line. */
export interface LinkToken {
  /** The TLS server name for which the issuer presents the link's key. */
  readonly serverName: string;
  /** SHA-256 of that key, lower-case hex. */
  readonly fingerprint: string;
  readonly addresses: readonly string[];
  readonly secret: string;
  /** When the token expires, in RFC 3339. The time is only informational, because the issuer checks its own record. */
  readonly expiresAt: string;
}

/** The maximum number of addresses of a linked cluster. Further members are not contacted. */
export const maxLinkAddresses = 100;

const tokenType = 'Cluster link certificate';
const sha256Pattern = /^[0-9a-f]{64}$/;

export function encodeLinkToken({
  serverName,
  fingerprint,
  addresses,
  secret,
  expiresAt,
}: LinkToken): string {
  const fields = { server_name: serverName, fingerprint, addresses, secret, expires_at: expiresAt };
  return Buffer.from(JSON.stringify({ ...fields, type: tokenType })).toString('base64');
}

/** Returns the token, or a problem that never quotes it. */
export function decodeLinkToken(
  text: string,
  isUnidirectional = false,
): LinkToken | { readonly problem: string } {
  const fields = asObject(parseJson(Buffer.from(text.trim(), 'base64').toString()));
  const { server_name: serverName, fingerprint, addresses, secret, expires_at: expiresAt, type } = fields;
  if (type !== tokenType) {
    return {
      problem: `this is not a link token; copy the whole line that "muster cluster link create NAME${isUnidirectional ? ' --inbound' : ''}" prints in the other cluster`,
    };
  }
  const isWhole =
    isLinkServerName(serverName) &&
    isHex(fingerprint) &&
    isHex(secret) &&
    typeof expiresAt === 'string' &&
    isAddressList(addresses) &&
    addresses.length > 0;
  if (!isWhole) return { problem: 'the link token is damaged; copy it again from the other cluster' };
  return { serverName, fingerprint, addresses, secret, expiresAt };
}

export function isLinkServerName(value: unknown): value is string {
  return typeof value === 'string' && parseLinkServerName(value) !== undefined;
}

export function isAddressList(value: unknown): value is readonly string[] {
  return Array.isArray(value) && value.length <= maxLinkAddresses && value.every(isAddress);
}

function isAddress(value: unknown): boolean {
  return typeof value === 'string' && value.length <= 300 && parseAddress(value).problem === undefined;
}

function isHex(value: unknown): value is string {
  return typeof value === 'string' && sha256Pattern.test(value);
}
