import { randomBytes } from 'node:crypto';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { Identity } from '../../api/generated/identity.ts';
import { identities } from '../../api/generated/resources.ts';
import { asObject, parseJson, type JsonObject } from '../../base/json-object.ts';
import { sha256Hex } from '../../base/sha256-hex.ts';
import {
  addTrustedClient,
  lxdClientLabel,
  removeTrustedClient,
  type TrustedClient,
} from '../../runtime/trusted-clients.ts';
import type { Call, HttpsFacts, RouteGroup, LxdOperation } from '../call.ts';
import { changeObject, listIfAllowed, listObjects } from '../objects.ts';
import { LxdError, notFound, syncResponse, type Reply } from '../reply.ts';
import { sanitizeAndTruncateLine } from '../../base/sanitize-line.ts';
import type { ObjectMeta } from '../../api/meta.ts';

const lifeMs = 24 * 3_600_000;

/** Only a hash is stored, so the listed tokens have no usable secret. */
export const trustTokens: NonNullable<RouteGroup['tokens']> = {
  async list(call) {
    const pending = ((await listIfAllowed(call, identities)) ?? []).filter((one) => isPending(call, one));
    const https = pending.length === 0 ? undefined : await call.server.describeHttps();
    return pending.map((identity) => describeToken(call, identity, 'hidden', https));
  },
  async revoke(call, id) {
    const identity = (await listObjects(call, identities)).find(({ metadata }) => metadata.uid === id);
    if (identity === undefined) throw notFound('Operation');
    await dropCredential(call, identity, ({ trustToken: _revoked, ...spec }) => spec);
  },
};

export async function issueToken(call: Call, client: TrustedClient): Promise<Reply> {
  const https = await call.server.describeHttps();
  if (https === undefined)
    throw new LxdError(
      400,
      "Can't issue token when server isn't listening on network: set spec.lxdAPI.https of the Cluster",
    );
  if (client.name === '') throw new LxdError(400, 'No name provided');
  const secret = randomBytes(32).toString('hex');
  const expiresAt = formatTimestamp(call.clock.now() + lifeMs);
  const trustToken = { name: client.name, sha256: sha256Hex(secret), expiresAt };
  const token = describeToken(call, await addTrustedClient(call, client, { trustToken }), secret, https);
  const location = `/1.0/operations/${token.id}`;
  return { code: 202, metadata: token, operation: location, headers: { location } };
}

/** The certificate is the one of the TLS handshake, which has proven that the client holds its key. */
export async function logIn(
  { caller, server, signal }: Call,
  password: string,
  given?: string,
): Promise<Reply> {
  const { secret } = asObject(parseJson(Buffer.from(password, 'base64').toString()));
  const certificate = caller.readCertificate?.();
  if (password === '') throw new LxdError(403, 'not authorized');
  if (certificate === undefined) throw new LxdError(400, 'No client certificate provided');
  if (typeof secret !== 'string') {
    const name = sanitizeAndTruncateLine(given ?? caller.address ?? 'client', 63);
    await server.trustByPassword({ address: caller.address, certificate, name, password }, signal);
    return syncResponse();
  }
  if (await server.redeemToken(secret, certificate, signal)) return syncResponse();
  throw new LxdError(403, 'No matching certificate add operation found: the token is wrong, used or expired');
}

/** Removes a credential. An Identity that was created for one LXD client is deleted with its last credential. */
export async function dropCredential(
  call: Call,
  identity: Identity,
  without: (spec: Identity['spec']) => Identity['spec'],
): Promise<void> {
  const { certificates = [], trustToken } = without(identity.spec);
  const isUnused = certificates.length === 0 && trustToken === undefined;
  if (isUnused && identity.metadata.labels?.[lxdClientLabel] !== undefined)
    await removeTrustedClient(call, identity);
  else
    await changeObject(call, identities, identity, (stored) => ({ ...stored, spec: without(stored.spec) }));
}

function isPending({ clock }: Call, { spec: { trustToken } }: Identity): boolean {
  return trustToken !== undefined && Date.parse(trustToken.expiresAt) > clock.now();
}

/** The client builds the token from this operation's metadata. */
function describeToken(
  call: Call,
  { metadata, spec: { trustToken } }: Identity,
  secret: string,
  https?: HttpsFacts,
): LxdOperation {
  return toLxdTokenOperation(call, metadata, 'Certificate add token', {
    request: { name: trustToken?.name ?? metadata.name, type: 'client', token: true },
    secret,
    expiresAt: trustToken?.expiresAt ?? '',
    addresses: [...(https?.addresses ?? [])],
    fingerprint: https?.fingerprint ?? '',
  });
}

/** The uid of the token's object is the operation's ID, so every member lists the token, also after a restart. */
export function toLxdTokenOperation(
  call: Call,
  object: ObjectMeta,
  description: string,
  metadata: JsonObject,
): LxdOperation {
  return {
    id: object.uid ?? '',
    class: 'token',
    description,
    location: call.server.memberName,
    created_at: object.creationTimestamp ?? '',
    updated_at: object.creationTimestamp ?? '',
    status: 'Running',
    status_code: 103,
    resources: null,
    may_cancel: true,
    err: '',
    metadata,
  };
}
