import { TLSSocket } from 'node:tls';
import { Agent, buildConnector, request } from 'undici';
import { asObject, parseJson } from '../../base/json-object.ts';
import { readPeerCertificate } from '../../base/net/read-peer-certificate.ts';
import { memberServerName } from '../../api/names.ts';
import { describeError } from '../../base/describe-error.ts';
import { isMemberOf } from '../pki/is-member-of.ts';

/** A host's credentials for a member, and the CAs and keys that it trusts. */
export interface MemberCredentials {
  /** PEM of the trusted CAs. */
  readonly authorities: readonly string[];
  /** SHA-256 of public keys that are trusted without a CA. */
  readonly knownKeys?: readonly string[];
  readonly certPem: string;
  readonly keyPem: string;
}

export interface PostLimits {
  readonly connectMs: number;
  readonly replyMs: number;
}

export interface MemberRequest {
  /** `host:port`. */
  readonly address: string;
  readonly path: string;
  readonly content: object;
}

export interface MemberReply {
  readonly code: number;
  readonly body: Readonly<Record<string, unknown>>;
  /** The reason for a rejection. */
  readonly message: string;
  /** The leader's `host:port`, if the request needs the leader and reached another member. */
  readonly leaderAddress?: string;
}

/** The body of a follower's 307 response. */
export interface Elsewhere {
  readonly leaderAddress: string;
}

/** `postToMember` for callers that try again: where nobody replies, it answers as if the member had refused for now. */
export async function tryMember(...sent: Parameters<typeof postToMember>): Promise<MemberReply> {
  try {
    return await postToMember(...sent);
  } catch (error) {
    return { code: 503, body: {}, message: describeError(error) };
  }
}

/** Sends JSON to one member, whoever of them it is: the CA vouches for it. */
export async function postToMember(
  { address, path, content }: MemberRequest,
  credentials: MemberCredentials,
  { connectMs, replyMs }: PostLimits,
  signal?: AbortSignal,
): Promise<MemberReply> {
  const connector = createConnector(credentials, connectMs);
  const dispatcher = new Agent({ connect: connector, headersTimeout: replyMs, bodyTimeout: replyMs });
  try {
    const { statusCode, body } = await request(`https://${address}${path}`, {
      method: 'POST',
      headers: { 'content-type': 'application/json', accept: 'application/json' },
      body: JSON.stringify(content),
      dispatcher,
      ...(signal === undefined ? {} : { signal }),
    });
    return readReply(statusCode, asObject(parseJson(await body.text())));
  } finally {
    await dispatcher.destroy();
  }
}

function readReply(code: number, body: MemberReply['body']): MemberReply {
  const { message, leaderAddress } = body;
  const reply = { code, body, message: typeof message === 'string' ? message : `it answered ${code}` };
  return code === 307 && typeof leaderAddress === 'string' ? { ...reply, leaderAddress } : reply;
}

/** The CA vouches for the member; the address may be one that only the caller's network uses. */
function createConnector(
  { authorities, knownKeys = [], certPem: cert, keyPem: key }: MemberCredentials,
  timeout: number,
): buildConnector.connector {
  const isMember = isMemberOf({
    authorities: () => authorities,
    isKnownKey: (publicKeySha256) => knownKeys.includes(publicKeySha256),
  });
  const connect = buildConnector({
    cert,
    key,
    timeout,
    // One request and one answer; undici's HTTP/2 has sent frames without end to servers that were cut off.
    allowH2: false,
    servername: memberServerName,
    rejectUnauthorized: false,
  });
  return (options, callback) => {
    connect({ ...options, servername: memberServerName }, (error, socket) => {
      if (error !== null) {
        callback(error, null);
        return;
      }
      const certificate = socket instanceof TLSSocket ? readPeerCertificate(socket) : undefined;
      if (certificate !== undefined && isMember(certificate)) {
        callback(null, socket);
        return;
      }
      socket.destroy();
      callback(new Error('the certificate that it presents is not that of a member'), null);
    });
  };
}
