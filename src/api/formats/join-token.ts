import { parseJson } from '../../base/json-object.ts';
import { OperatorError } from '../../base/operator-error.ts';

/** What a host needs to join a cluster, encoded as one line. The field names are LXD's, so that its tools can read them. */
export interface JoinToken {
  /** The name that the new member will have. */
  readonly serverName: string;
  /** SHA-256 of the cluster CA's certificate (DER), in lower-case hex. */
  readonly fingerprint: string;
  /** `host:port` of the members to contact. */
  readonly addresses: readonly string[];
  /** 64 hex digits. The cluster stores only their hash. */
  readonly secret: string;
  /** When the token expires, in RFC 3339. */
  readonly expiresAt: string;
  /** Only for advice, because the cluster forgets an expired token. The role comes from the token's Secret. */
  readonly isWitness?: true;
}

export class JoinTokenError extends OperatorError {}

export function encodeJoinToken(token: JoinToken): string {
  const { serverName, fingerprint, addresses, secret, expiresAt } = token;
  const fields = { server_name: serverName, fingerprint, addresses, secret, expires_at: expiresAt };
  return Buffer.from(JSON.stringify({ ...fields, ...(token.isWitness && { role: 'witness' }) })).toString(
    'base64',
  );
}

/** Throws a `JoinTokenError` that names the missing part and never quotes the token. */
export function decodeJoinToken(text: string): JoinToken {
  const fields = parseFields(text.trim());
  const serverName = readText(fields, 'server_name', 'the join token names no member');
  const addresses = fields['addresses'];
  if (!Array.isArray(addresses) || addresses.length === 0 || !addresses.every(isText)) {
    throw new JoinTokenError('the join token has no address of a cluster member');
  }
  const secret = readText(fields, 'secret', 'the join token has no secret');
  const fingerprint = readText(fields, 'fingerprint', 'the join token has no certificate fingerprint');
  if (!/^[0-9a-f]{64}$/i.test(fingerprint)) {
    throw new JoinTokenError('the certificate fingerprint in the join token is not a SHA-256 in hex');
  }
  const expiresAt = fields['expires_at'];
  return {
    serverName,
    addresses,
    secret,
    fingerprint: fingerprint.toLowerCase(),
    // Older issuers omit it. That is harmless, because the cluster checks the expiry itself.
    expiresAt: isText(expiresAt) ? expiresAt : '',
    ...(fields['role'] === 'witness' && { isWitness: true }),
  };
}

/** Returns the command that creates a token like this one. */
export function suggestNewToken({
  serverName,
  isWitness,
}: Pick<JoinToken, 'isWitness' | 'serverName'>): string {
  return `muster cluster add ${serverName}${isWitness ? ' --witness' : ''}`;
}

/** Returns the command for the host of a Member that has a pre-shared key, and so gets no token. */
export function suggestJoinWithKey(memberName: string): string {
  return `muster join --key-file FILE --address-of-member HOST:PORT --name ${memberName}`;
}

function parseFields(text: string): Readonly<Record<string, unknown>> {
  if (/^[A-Za-z0-9+/_-]+={0,2}$/.test(text)) {
    const fields = parseJson(Buffer.from(text, 'base64').toString());
    if (typeof fields === 'object' && fields !== null) return fields as Record<string, unknown>; // checked field by field
  }
  throw new JoinTokenError(
    'this is not a join token; copy the whole line that "muster cluster add NAME" prints on a member',
  );
}

function readText(fields: Readonly<Record<string, unknown>>, name: string, problem: string): string {
  const value = fields[name];
  if (!isText(value)) throw new JoinTokenError(problem);
  return value;
}

function isText(value: unknown): value is string {
  return typeof value === 'string' && value !== '';
}
