import { existsSync } from 'node:fs';
import { clientAddressOf } from '../../api/cluster/client-address.ts';
import { members } from '../../api/generated/resources.ts';
import { confirm } from '../shared/ask.ts';
import { loadKubeconfigAccess, withCluster } from '../shared/cluster-connection.ts';
import { endClusterBootstrap, readClusterBootstrap } from './founding.ts';
import { listRecords, type HostRecord } from './host-record.ts';
import { forgetHost } from './join-goal.ts';
import { withProviderOfHost, type ProviderLocationFlags } from './open-source.ts';
import { findKubeconfigFiles } from '../shared/kubeconfig-files.ts';
import { UsageError } from '../../base/usage-error.ts';
import { removeMember } from '../cluster/remove.ts';
import { refreshKubeconfig } from '../kubeconfig.ts';

interface DeleteFlags extends ProviderLocationFlags {
  readonly newCluster?: string;
  readonly force?: true;
  readonly yes?: true;
}

/** Removes the members from the cluster one at a time, and releases their hosts. */
export async function deleteHosts(given: readonly string[], flags: DeleteFlags): Promise<void> {
  const names = [...new Set(given)];
  const { newCluster } = flags;
  if (newCluster !== undefined && !existsSync(newCluster)) return abandonFounding(newCluster, names, flags);
  const kubeconfig = newCluster ?? flags.kubeconfig;
  const records = await withCluster(kubeconfig, listRecords);
  const hosts = names.map((name) => records.find((record) => record.name === name) ?? refuse(name));
  const joined = await listMembers(kubeconfig);
  const isEnd = joined.every((name) => names.includes(name));
  if (isEnd && flags.force !== true)
    throw new UsageError('this would delete the cluster and all its data; pass --force to confirm');
  const orphan = isEnd ? records.find(({ name }) => !names.includes(name)) : undefined;
  if (orphan !== undefined)
    throw new UsageError(`only this cluster tracks the host ${orphan.name}; delete that host too`);
  await requireConsent(names, flags);
  // Refresh first, or the kubeconfig might name none of the remaining members.
  const isOutdated = await namesOneOf(kubeconfig, names);
  const own = kubeconfig === undefined ? {} : { kubeconfig };
  if (isOutdated) await refreshKubeconfig(own);
  // Delete the hosts that are members last, because the cluster holds the records of all other hosts.
  for (const host of hosts.toSorted(
    (a, b) => Number(joined.includes(a.name)) - Number(joined.includes(b.name)),
  ))
    await deleteHost(host, kubeconfig, flags);
  if (isOutdated && !isEnd) await refreshKubeconfig(own);
}

async function deleteHost(
  host: HostRecord,
  kubeconfig: string | undefined,
  flags: DeleteFlags,
): Promise<void> {
  const { name } = host;
  const joined = await listMembers(kubeconfig);
  const isLast = joined.length === 1 && joined.includes(name);
  if (joined.includes(name) && !isLast) {
    // Check the source before removing the member: an unreachable source would leave the deletion half done.
    await withProviderOfHost(host, flags, (source) => source.observe(host));
    await removeMember(name, {
      ...(kubeconfig !== undefined && { kubeconfig }),
      force: flags.force === true,
      yes: true,
    });
  }
  await withProviderOfHost(host, flags, (source) => source.remove(host));
  if (!isLast) await withCluster(kubeconfig, (connection) => forgetHost(connection, host));
  console.error(
    `Host ${name} is ${host.source === 'maas' ? 'released' : 'deleted'}${isLast ? ', and its cluster with it' : ''}`,
  );
}

/** Deletes the first host of an unfinished bootstrap, where there is no cluster to contact yet. */
async function abandonFounding(
  kubeconfig: string,
  names: readonly string[],
  flags: DeleteFlags,
): Promise<void> {
  const { host } = (await readClusterBootstrap(kubeconfig)) ?? {};
  if (host === undefined) throw new UsageError(`no cluster is being bootstrapped for ${kubeconfig}`);
  // An unfinished bootstrap has only its first host, because the others are created once the cluster exists.
  if (!names.includes(host.name))
    throw new UsageError(`so far the cluster of ${kubeconfig} has only the host ${host.name}`);
  await requireConsent([host.name], flags);
  await withProviderOfHost(host, flags, (source) => source.remove(host));
  await endClusterBootstrap(kubeconfig);
  console.error(`Host ${host.name} deleted`);
}

function listMembers(kubeconfig: string | undefined): Promise<readonly string[]> {
  return withCluster(kubeconfig, async ({ clusterApi, signal }) =>
    (await clusterApi.list(members, {}, signal)).items.map(({ metadata }) => metadata.name),
  );
}

/** Whether the kubeconfig leads to one of these members. */
function namesOneOf(kubeconfig: string | undefined, names: readonly string[]): Promise<boolean> {
  const { endpoints } = loadKubeconfigAccess(findKubeconfigFiles(kubeconfig, process.env));
  return withCluster(kubeconfig, async ({ clusterApi, signal }) =>
    (await clusterApi.list(members, {}, signal)).items
      .filter(({ metadata }) => names.includes(metadata.name))
      .some((member) => endpoints.some(({ server }) => server === `https://${clientAddressOf(member)}`)),
  );
}

async function requireConsent(names: readonly string[], { yes }: DeleteFlags): Promise<void> {
  if (yes !== true && !(await confirm(`Delete ${names.join(', ')}, with all data on their disks?`, '--yes')))
    throw new UsageError('nothing was deleted');
}

function refuse(name: string): never {
  throw new UsageError(
    `host ${name} was not created by "muster host create" for this cluster; remove other members with "muster cluster remove"`,
  );
}
