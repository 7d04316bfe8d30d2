import type { Secret } from '../../api/builtin.ts';
import { decodeSecretText, encodeSecretText } from '../../api/formats/secret-text.ts';
import { systemNamespace } from '../../api/names.ts';
import type { ObjectName } from '../../api/resource.ts';
import { sha256Hex } from '../../base/sha256-hex.ts';
import { fingerprintOf } from '../pki/keys.ts';

/** What the cluster stores of a join token: enough to verify it, but not to use it. */
export interface StoredJoinToken {
  readonly memberName: string;
  /** SHA-256 over the secret's text, lower-case hex. */
  readonly secretSha256: string;
  /** When the token expires, in RFC 3339. Empty if the token never expires. */
  readonly expiresAt: string;
  /** SHA-256 of the CA certificate in the token. Absent in tokens of earlier releases. */
  readonly authoritySha256?: string;
  /** The public key of the host that presented the token. No other host may use it. */
  readonly claimedBy?: string;
  /** The token itself, for a Member that was applied before its host joined. Removed after use. */
  readonly token?: string;
  /** The host joins as a witness. */
  readonly isWitness?: boolean;
}

export const joinTokenSecretType = 'muster.dev/join-token';
export const joinTokenLabel = 'muster.dev/join-token';

/** There is one Secret per member name, so a new token replaces the previous one. */
export function nameJoinTokenSecret(memberName: string): ObjectName & { readonly namespace: string } {
  return { namespace: systemNamespace, name: `join-token-${memberName}` };
}

export function buildJoinTokenSecret(token: StoredJoinToken): Secret {
  const { memberName, secretSha256, expiresAt, authoritySha256, claimedBy, token: text } = token;
  return {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { ...nameJoinTokenSecret(memberName), labels: { [joinTokenLabel]: 'true' } },
    type: joinTokenSecretType,
    data: {
      memberName: encodeSecretText(memberName),
      secretSha256: encodeSecretText(secretSha256),
      expiresAt: encodeSecretText(expiresAt),
      ...(authoritySha256 === undefined ? {} : { authoritySha256: encodeSecretText(authoritySha256) }),
      ...(claimedBy === undefined ? {} : { claimedBy: encodeSecretText(claimedBy) }),
      ...(token.isWitness === true && { role: encodeSecretText('witness') }),
      ...(text === undefined || claimedBy !== undefined ? {} : { token: encodeSecretText(text) }),
    },
  };
}

/** Returns undefined if the Secret is not a join token. */
export function parseJoinTokenSecret({ type, data = {} }: Secret): StoredJoinToken | undefined {
  const { memberName, secretSha256, expiresAt, authoritySha256, claimedBy, role } = data;
  if (type !== joinTokenSecretType || memberName === undefined || secretSha256 === undefined)
    return undefined;
  return {
    memberName: decodeSecretText(memberName),
    secretSha256: decodeSecretText(secretSha256),
    expiresAt: decodeSecretText(expiresAt ?? ''),
    ...(authoritySha256 === undefined ? {} : { authoritySha256: decodeSecretText(authoritySha256) }),
    ...(claimedBy === undefined ? {} : { claimedBy: decodeSecretText(claimedBy) }),
    ...(decodeSecretText(role ?? '') === 'witness' && { isWitness: true }),
  };
}

/** A CA rotation revokes the tokens issued before it, because a holder of the old key may have read them. */
export function isTokenIssuedUnderCa(
  { authoritySha256 }: Pick<StoredJoinToken, 'authoritySha256'>,
  certPem: string,
): boolean {
  return authoritySha256 === undefined || authoritySha256 === fingerprintOf(certPem);
}

export function hashJoinSecret(secret: string): string {
  return sha256Hex(secret);
}
