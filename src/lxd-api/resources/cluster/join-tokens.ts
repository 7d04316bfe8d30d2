import { secrets, type Secret } from '../../../api/builtin.ts';
import { memberAddressOf } from '../../../api/cluster/client-address.ts';
import { JoinTokenError, type JoinToken } from '../../../api/formats/join-token.ts';
import { members } from '../../../api/generated/resources.ts';
import { systemNamespace } from '../../../api/names.ts';
import { fetchSigningAuthority } from '../../../membership/client/fetch-authorities.ts';
import { issueJoinToken } from '../../../membership/client/issue-join-token.ts';
import { nameJoinTokenSecret, parseJoinTokenSecret } from '../../../membership/client/join-token-secret.ts';
import type { Call, RouteGroup, LxdOperation } from '../../call.ts';
import { pathOf } from '../../collection.ts';
import { getObject, listIfAllowed, listObjects } from '../../objects.ts';
import { LxdError, type Reply } from '../../reply.ts';
import { deleteObject } from '../writes.ts';
import { toLxdTokenOperation } from '../../access/trust-tokens.ts';

/** The cluster stores only a hash of the secret, so a listed token cannot be used. Clients need some text there. */
const hiddenSecret = 'hidden';

function inSystem(call: Call): Call {
  return { ...call, namespace: systemNamespace };
}

function viewToken(call: Call, { metadata }: Secret, token: JoinToken): LxdOperation {
  const expiresAt = token.expiresAt || '0001-01-01T00:00:00Z';
  return toLxdTokenOperation(call, metadata, 'Cluster join token', { ...token, expiresAt });
}

export async function createJoinToken(call: Call): Promise<Reply> {
  const { clusterApi, clock, endpoint, signal } = call;
  const name = (await call.readBody()).text('server_name') ?? '';
  const caPem = await fetchSigningAuthority(endpoint, clock, signal);
  if (caPem === '')
    throw new LxdError(403, "Creating a join token requires permission to read the cluster's CA");
  const token = await issueJoinToken({ clusterApi, caPem, clock }, name, signal).catch((error: unknown) => {
    throw error instanceof JoinTokenError ? new LxdError(400, error.message) : error;
  });
  const view = viewToken(
    call,
    await getObject(inSystem(call), secrets, nameJoinTokenSecret(name).name),
    token,
  );
  const location = pathOf(['operations', view.id]);
  return { code: 202, metadata: view, operation: location, headers: { location } };
}

export const joinTokens: NonNullable<RouteGroup['tokens']> = {
  async list(call) {
    const stored = (await listIfAllowed(inSystem(call), secrets)) ?? [];
    const addresses = ((await listIfAllowed(call, members)) ?? []).map(memberAddressOf);
    return stored.flatMap((secret) => {
      const token = parseJoinTokenSecret(secret);
      if (token === undefined || Date.parse(token.expiresAt) <= call.clock.now()) return [];
      const { memberName: serverName, expiresAt, authoritySha256: fingerprint = '' } = token;
      return [
        viewToken(call, secret, { serverName, expiresAt, fingerprint, addresses, secret: hiddenSecret }),
      ];
    });
  },
  async revoke(call, id) {
    const secret = (await listObjects(inSystem(call), secrets)).find(({ metadata }) => metadata.uid === id);
    if (secret !== undefined) await deleteObject(call, secrets, secret);
  },
};
