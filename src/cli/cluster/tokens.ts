import { secrets, type Secret } from '../../api/builtin.ts';
import { members } from '../../api/generated/resources.ts';
import { encodeJoinToken, JoinTokenError } from '../../api/formats/join-token.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { systemNamespace } from '../../api/names.ts';
import { printSecret } from '../../base/print-secret.ts';
import { systemClock } from '../../base/clock.ts';
import { fetchSigningAuthority } from '../../membership/client/fetch-authorities.ts';
import { issueJoinToken } from '../../membership/client/issue-join-token.ts';
import {
  joinTokenLabel,
  nameJoinTokenSecret,
  parseJoinTokenSecret,
} from '../../membership/client/join-token-secret.ts';
import { formatObjects, type Column } from '../shared/output.ts';
import type { GlobalFlags, OutputFlags } from '../program/flags.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';

/** Prints only the token to standard output, so that a script can capture it. */
export async function printNewJoinToken(
  { clusterApi, endpoint, signal }: ClusterConnection,
  name: string,
  flags: GlobalFlags & { readonly quiet?: boolean; readonly witness?: boolean },
): Promise<void> {
  const caPem = await fetchSigningAuthority(endpoint, systemClock, signal);
  const deps = { clusterApi, caPem, clock: systemClock };
  const token = await issueJoinToken(deps, name, signal, { isWitness: flags.witness === true }).catch(
    (error: unknown) => {
      if (error instanceof JoinTokenError) throw new UsageError(error.message);
      throw error;
    },
  );
  const expiry = token.expiresAt === '' ? 'it does not expire' : `valid until ${token.expiresAt}`;
  if (flags.quiet !== true)
    console.error(
      `Member ${name} join token (${flags.witness === true ? 'for a witness, ' : ''}single use, ${expiry}):`,
    );
  printSecret(`${encodeJoinToken(token)}\n`);
}

/** The view of a token for users. The Secret itself is not shown, because it holds the token's hash. */
interface ShownToken extends KubernetesObject {
  readonly status: { readonly expiresAt: string; readonly state: 'joining' | 'unused' };
}

const tokenColumns: readonly Column<ShownToken>[] = [
  { title: 'NAME', cell: ({ metadata }) => metadata.name },
  { title: 'EXPIRES AT', cell: ({ status }) => status.expiresAt },
  { title: 'STATE', cell: ({ status }) => status.state },
];

export async function listTokens(
  { clusterApi, signal }: ClusterConnection,
  flags: OutputFlags,
): Promise<void> {
  const scope = { namespace: systemNamespace, labelSelector: joinTokenLabel };
  const { items } = await clusterApi.list(secrets, scope, signal);
  process.stdout.write(formatObjects(items.flatMap(toShown), tokenColumns, flags.output));
}

function toShown(secret: Secret): readonly ShownToken[] {
  const token = parseJoinTokenSecret(secret);
  if (token === undefined) return [];
  const { memberName: name, expiresAt, claimedBy } = token;
  const state = claimedBy === undefined ? 'unused' : 'joining';
  const status = { expiresAt: expiresAt === '' ? 'never' : expiresAt, state } as const;
  return [{ apiVersion: members.apiVersion, kind: 'JoinToken', metadata: { name }, status }];
}

export async function revokeToken({ clusterApi, signal }: ClusterConnection, name: string): Promise<void> {
  const secret = await clusterApi.get(secrets, nameJoinTokenSecret(name), signal);
  if (secret === undefined) throw new UsageError(`no join token found for member ${name}`);
  await clusterApi.delete(secrets, nameJoinTokenSecret(name), {}, signal);
  console.error(`Join token for ${name} revoked.`);
}
