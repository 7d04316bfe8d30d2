import { X509Certificate } from 'node:crypto';
import { clientAddressOf, memberAddressOf } from '../../api/cluster/client-address.ts';
import { virtualAddressOf } from '../../api/cluster/virtual-address-of.ts';
import type { AuthorityAnswer } from '../../api/cluster/authority.ts';
import { isApiError } from '../../api/api-error.ts';
import { configMaps } from '../../api/builtin.ts';
import { clusters, members } from '../../api/generated/resources.ts';
import { clusterName } from '../../api/names.ts';
import { systemClock } from '../../base/clock.ts';
import { fetchAuthorities } from '../../membership/client/fetch-authorities.ts';
import { readKubeconfigDocument } from '../../membership/client/read-kubeconfig-document.ts';
import { formatYaml } from '../yaml.ts';
import { withMemberContexts, type KubeconfigFile } from '../../membership/client/member-contexts.ts';
import { authorityPlace, readSuccessor } from '../../membership/client/authority-certificate.ts';
import { withAuthorities, type TrustingKubeconfig } from '../../membership/client/kubeconfig-authorities.ts';
import { withCluster, type ClusterConnection } from '../cluster-connection.ts';
import { findKubeconfigFiles } from '../kubeconfig-files.ts';
import { replaceKubeconfig } from '../replace-kubeconfig.ts';
import type { GlobalFlags } from '../program/flags.ts';

/** Writes into the kubeconfig how every member is reached now, so that one that is off costs nobody anything. */
export async function refreshKubeconfig(flags: GlobalFlags): Promise<void> {
  const file = findOwnFile(findKubeconfigFiles(flags.kubeconfig, process.env));
  await withCluster(file, async (connection) => {
    const { clusterApi, signal } = connection;
    const { items } = await clusterApi.list(members, {}, signal);
    const virtualAddress = virtualAddressOf(await clusterApi.get(clusters, { name: clusterName }, signal));
    const before = readKubeconfigDocument(file) as KubeconfigFile & TrustingKubeconfig; // what was connected with
    const own = connection.endpoint;
    const authorities = await fetchAuthorities(connection.endpoint, systemClock, signal);
    const trusting =
      authorities === undefined
        ? await trustRenewed(connection, before, own.caPem)
        : withAuthorities(before, { clusterPems: authorities.certificates, keepsOthers: true });
    const changed = withMemberContexts(trusting ?? before, {
      members: items.map((member) => ({
        name: member.metadata.name,
        server: `https://${clientAddressOf(member)}`,
        memberServer: `https://${memberAddressOf(member)}`,
      })),
      virtualServer: virtualAddress === undefined ? undefined : `https://${virtualAddress}`,
    });
    const written = changed ?? trusting;
    if (authorities !== undefined) warnOfLogin(own.certPem, authorities);
    if (written === undefined) {
      console.error(`${file} is up to date: ${items.length} members`);
      return;
    }
    await replaceKubeconfig(file, formatYaml(written));
    console.error(`${file} now lists ${items.length} members`);
  });
}

/** Of several files, the one that says which context is the current one; the rest of it has to be there too. */
export function findOwnFile(files: readonly string[]): string {
  const [first = '', ...others] = files;
  if (others.length === 0) return first;
  // kubectl writes an empty current-context into a file that has none.
  const hasCurrent = (file: string): boolean =>
    (readKubeconfigDocument(file)['current-context'] ?? '') !== '';
  return files.find(hasCurrent) ?? first;
}

/**
 * A login is not exchanged for another one: whoever has the key that has leaked could have made it. Somebody who knows
 * the person has to give it.
 */
function warnOfLogin(certPem: string | undefined, { certificates, endsAt }: AuthorityAnswer): void {
  const [signing] = certificates;
  if (certPem === undefined || signing === undefined || endsAt === undefined) return;
  const login = new X509Certificate(certPem);
  if (login.verify(new X509Certificate(signing).publicKey)) return;
  console.error(
    `Its login expires with the old CA, at ${endsAt} or later. An administrator can issue a new one ` +
      'with "muster auth add NAME --renew". admin.kubeconfig is renewed on each member; copy it again ' +
      'from there.',
  );
}

/** From members of earlier releases: in the last year of the cluster's CA there is a later certificate of it, for who may read it. */
async function trustRenewed<T extends TrustingKubeconfig>(
  { clusterApi, signal }: ClusterConnection,
  file: T,
  caPem: string,
): Promise<T | undefined> {
  try {
    const clusterPem = readSuccessor(await clusterApi.get(configMaps, authorityPlace, signal), caPem);
    return clusterPem === undefined
      ? undefined
      : withAuthorities(file, { clusterPems: [clusterPem], keepsOthers: true });
  } catch (error) {
    if (isApiError(error, 'Forbidden')) return undefined;
    throw error;
  }
}
