import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { members } from '../../api/generated/resources.ts';
import { isMemberIn, memberStateOf } from '../../api/cluster/member-state.ts';
import { readSecret } from '../../base/read-secret.ts';
import { withCluster, type ClusterConnection } from '../shared/cluster-connection.ts';
import { kubeconfigHandoverPort, offerKubeconfig } from './kubeconfig-handover.ts';
import { listRecords } from './host-record.ts';
import { maasMachineAnnotation, storeMaasServer } from './maas/maas-server.ts';
import { createMaasHostProvider } from './maas/maas-source.ts';
import { checkMaasServer } from './open-source.ts';
import { formatObjects } from '../shared/output.ts';
import type { GlobalFlags, OutputFlags } from '../program/flags.ts';
import { UsageError } from '../../base/usage-error.ts';

/** The default lifetime of a join token. */
const offerHours = 3;

export async function listHosts(connection: ClusterConnection, { output }: OutputFlags): Promise<void> {
  const { items } = await connection.clusterApi.list(members, {}, connection.signal);
  const joined = new Map(items.map((member) => [member.metadata.name, member]));
  const hosts = (await listRecords(connection)).map(({ name, source, place }) => {
    const { metadata, spec, status } = joined.get(name) ?? {};
    const machine = source === 'vm' ? name : metadata?.annotations?.[maasMachineAnnotation];
    return {
      apiVersion: members.apiVersion,
      kind: 'Host',
      metadata: { name },
      status: {
        source,
        place,
        machine,
        state: isMemberIn({ status }, 'Pending') ? 'NotJoined' : memberStateOf({ status }).state,
        address: spec?.address,
        failureDomain: spec?.failureDomain,
      },
    };
  });
  process.stdout.write(
    formatObjects(
      hosts,
      [
        { title: 'NAME', cell: ({ metadata }) => metadata.name },
        { title: 'FROM', cell: ({ status }) => status.source },
        { title: 'MACHINE', cell: ({ status }) => status.machine },
        { title: 'STATE', cell: ({ status }) => status.state },
        { title: 'ADDRESS', cell: ({ status }) => status.address },
        { title: 'FAILURE DOMAIN', cell: ({ status }) => status.failureDomain },
        { title: 'PLACE', cell: ({ status }) => status.place, isWide: true },
      ],
      output,
    ),
  );
}

/** Tests the key before storing it. */
export async function connectMaas(url: string, { kubeconfig }: GlobalFlags): Promise<void> {
  const server = checkMaasServer({ url, key: (await readSecret('API key')).trim() });
  await createMaasHostProvider(server);
  await withCluster(kubeconfig, ({ clusterApi, signal }) => storeMaasServer(clusterApi, server, signal));
  console.error(`Hosts can now be created from ${url}.`);
  if (new URL(url).protocol === 'http:')
    console.error('Without https, anyone on the network path can read the key and the join tokens.');
}

/** Serves the admin kubeconfig to the client that created this host. Run by cloud-init on a new cluster's first host. */
export async function serveAdminKubeconfig({ dataDir }: { readonly dataDir: string }): Promise<void> {
  const key = await readSecret('Key');
  if (!/^[0-9a-f]{64}$/.test(key)) throw new UsageError('give a key of 64 hex digits on standard input');
  const kubeconfig = await readFile(path.join(dataDir, 'admin.kubeconfig'), 'utf8');
  const signal = AbortSignal.timeout(offerHours * 3_600_000);
  console.error(`Serving the kubeconfig on port ${kubeconfigHandoverPort}`);
  try {
    await offerKubeconfig({ key, port: kubeconfigHandoverPort }, kubeconfig, signal);
  } catch (error) {
    throw signal.aborted ? new Error(`the kubeconfig was not fetched within ${offerHours} hours`) : error;
  }
}
