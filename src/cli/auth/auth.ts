import { createPublicKey, generateKeyPairSync } from 'node:crypto';
import { clientAddressOf, memberAddressOf } from '../../api/cluster/client-address.ts';
import { virtualAddressOf } from '../../api/cluster/virtual-address-of.ts';
import { addDuration, DurationError } from '../../api/formats/duration.ts';
import { encodeSecretText } from '../../api/formats/secret-text.ts';
import type { Identity } from '../../api/generated/identity.ts';
import { clusters, identities, members } from '../../api/generated/resources.ts';
import { clusterName } from '../../api/names.ts';
import { resourcePath } from '../../api/resource.ts';
import { printSecret } from '../../base/print-secret.ts';
import { systemClock } from '../../base/clock.ts';
import { fetchTrustedCaBundle } from '../../membership/client/fetch-authorities.ts';
import { withCluster, type ClusterConnection } from '../shared/cluster-connection.ts';
import { createObject } from '../shared/create-object.ts';
import { createListCommand } from '../shared/list-command.ts';
import type { Column } from '../shared/output.ts';
import type { GlobalFlags } from '../program/flags.ts';
import { UsageError } from '../../base/usage-error.ts';
import { formatYaml } from '../shared/yaml.ts';
import { requestOnce } from '../../runtime/request.ts';

export interface AddFlags extends GlobalFlags {
  readonly group?: readonly string[];
  readonly expires: string;
  readonly description?: string;
  readonly renew?: boolean;
}

const issueMs = 30_000;

interface Issued {
  readonly status: { readonly certificate: string; readonly expirationTimestamp: string };
}

/** Prints only the kubeconfig to standard output. Its private key is generated here, and is not sent to the cluster. */
export async function addIdentity(name: string, flags: AddFlags): Promise<void> {
  const expirationSeconds = readExpiry(flags.expires);
  await withCluster(flags.kubeconfig, async (connection) => {
    const isNew = flags.renew !== true;
    const spec = { groups: [...(flags.group ?? [])], description: flags.description };
    const ifTaken = `${name} already has a login; pass --renew to issue another certificate`;
    if (isNew) await createObject(connection, identities, name, { spec }, ifTaken);
    else await requireIdentity(connection, name);
    const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'prime256v1' });
    const publicKey = createPublicKey(privateKey).export({ type: 'spki', format: 'pem' }).toString();
    try {
      const issued = await issueCertificate(connection, name, { publicKey, expirationSeconds });
      const keyPem = privateKey.export({ type: 'pkcs8', format: 'pem' }).toString();
      printSecret(await describeLogin(connection, name, issued.status.certificate, keyPem));
      console.error(`${name} can log in with this kubeconfig until ${issued.status.expirationTimestamp}.`);
    } catch (error) {
      // Delete the new Identity: without a certificate it is useless, and would block the next attempt.
      if (isNew) await connection.clusterApi.delete(identities, { name }, {}, connection.signal);
      throw error;
    }
  });
}

const identityColumns: readonly Column<Identity>[] = [
  { title: 'NAME', cell: ({ metadata }) => metadata.name },
  { title: 'GROUPS', cell: ({ spec }) => spec.groups?.join(',') },
  { title: 'DESCRIPTION', cell: ({ spec }) => spec.description },
  { title: 'CREATED AT', cell: ({ metadata }) => metadata.creationTimestamp },
];

export const listIdentities = createListCommand(identities, identityColumns);

export async function revokeIdentity(connection: ClusterConnection, name: string): Promise<void> {
  await requireIdentity(connection, name);
  await connection.clusterApi.delete(identities, { name }, {}, connection.signal);
  console.error(`All certificates of ${name} are revoked.`);
}

export async function requireIdentity(
  { clusterApi, signal }: ClusterConnection,
  name: string,
): Promise<Identity> {
  const found = await clusterApi.get(identities, { name }, signal);
  if (found === undefined) throw new UsageError(`${name} has no login; "muster auth list" lists the logins`);
  return found;
}

function issueCertificate(
  { endpoint, signal }: ClusterConnection,
  name: string,
  spec: { readonly publicKey: string; readonly expirationSeconds: number },
): Promise<Issued> {
  const { apiVersion } = identities;
  const path = `${resourcePath(identities, { name })}/certificate`;
  const body = { apiVersion, kind: 'CertificateRequest', spec };
  return requestOnce<Issued>(
    endpoint,
    { method: 'POST', path, query: { fieldValidation: 'Strict' }, body },
    issueMs,
    signal,
  );
}

async function describeLogin(
  { clusterApi, endpoint, signal }: ClusterConnection,
  user: string,
  certPem: string,
  keyPem: string,
): Promise<string> {
  const { items } = await clusterApi.list(members, {}, signal);
  const caPem = await fetchTrustedCaBundle(endpoint, systemClock, signal);
  const virtualAddress = virtualAddressOf(await clusterApi.get(clusters, { name: clusterName }, signal));
  const asked = items.find((member) => `https://${memberAddressOf(member)}` === endpoint.server);
  const address = virtualAddress ?? (asked === undefined ? undefined : clientAddressOf(asked));
  const server = address === undefined ? endpoint.server : `https://${address}`;
  const others = items.map((member) => ({
    name: member.metadata.name,
    server: `https://${clientAddressOf(member)}`,
  }));
  return formatPersonKubeconfig({ user, caPem, certPem, keyPem, server, members: others });
}

function readExpiry(text: string): number {
  const nowMs = systemClock.now();
  try {
    const endMs = addDuration(nowMs, text);
    if (endMs !== undefined) return Math.floor((endMs - nowMs) / 1_000);
  } catch (error) {
    if (!(error instanceof DurationError)) throw error;
    throw new UsageError(`--expires: ${error.message}`);
  }
  throw new UsageError('--expires: a certificate must expire; write for example "90d" or "1y"');
}

interface PersonKubeconfig {
  readonly user: string;
  readonly caPem: string;
  readonly certPem: string;
  readonly keyPem: string;
  /** `https://host:port` of the member to ask first. */
  readonly server: string;
  readonly members: readonly { readonly name: string; readonly server: string }[];
}

/** Has one context for each member, as a fallback when the first is down. The result contains a private key. */
function formatPersonKubeconfig(given: PersonKubeconfig): string {
  const { user, caPem, certPem, keyPem, server, members } = given;
  const first = { name: 'muster', server };
  const others = members.map((member) => ({ name: `muster-${member.name}`, server: member.server }));
  const all = [first, ...others];
  return formatYaml({
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': first.name,
    clusters: all.map((one) => ({
      name: one.name,
      cluster: { server: one.server, 'certificate-authority-data': encodeSecretText(caPem) },
    })),
    contexts: all.map(({ name }) => ({ name, context: { cluster: name, user, namespace: 'default' } })),
    users: [
      {
        name: user,
        user: {
          'client-certificate-data': encodeSecretText(certPem),
          'client-key-data': encodeSecretText(keyPem),
        },
      },
    ],
  });
}
