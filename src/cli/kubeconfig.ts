import { X509Certificate } from 'node:crypto';
import { clientAddressOf, memberAddressOf } from '../api/cluster/client-address.ts';
import { virtualAddressOf } from '../api/cluster/virtual-address-of.ts';
import type { CaResponse } from '../api/cluster/authority.ts';
import { isApiError } from '../api/api-error.ts';
import { configMaps } from '../api/builtin.ts';
import { clusters, members } from '../api/generated/resources.ts';
import { clusterName } from '../api/names.ts';
import { systemClock } from '../base/clock.ts';
import { fetchAuthorities } from '../membership/client/fetch-authorities.ts';
import { readKubeconfigDocument } from '../membership/client/read-kubeconfig-document.ts';
import { formatYaml } from './shared/yaml.ts';
import { withMemberContexts, type KubeconfigFile } from '../membership/client/member-contexts.ts';
import {
  renewedCaConfigMapRef,
  readRenewedCaCertificate,
} from '../membership/client/authority-certificate.ts';
import { withAuthorities, type KubeconfigWithCas } from '../membership/client/kubeconfig-authorities.ts';
import { withCluster, type ClusterConnection } from './shared/cluster-connection.ts';
import { findKubeconfigFiles } from './shared/kubeconfig-files.ts';
import { replaceKubeconfig } from './shared/replace-kubeconfig.ts';
import type { GlobalFlags } from './program/flags.ts';

/** Writes every member's current address into the kubeconfig, so that clients can fail over when one is down. */
export async function refreshKubeconfig(flags: GlobalFlags): Promise<void> {
  const file = findCurrentContextFile(findKubeconfigFiles(flags.kubeconfig, process.env));
  await withCluster(file, async (connection) => {
    const { clusterApi, signal } = connection;
    const { items } = await clusterApi.list(members, {}, signal);
    const virtualAddress = virtualAddressOf(await clusterApi.get(clusters, { name: clusterName }, signal));
    const before = readKubeconfigDocument(file) as KubeconfigFile & KubeconfigWithCas; // the connection was opened with this file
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

/** Returns the file that sets `current-context`. The context's cluster and user must be in that file too. */
export function findCurrentContextFile(files: readonly string[]): string {
  const [first = '', ...others] = files;
  if (others.length === 0) return first;
  // kubectl writes an empty current-context into a file that has none.
  const hasCurrent = (file: string): boolean =>
    (readKubeconfigDocument(file)['current-context'] ?? '') !== '';
  return files.find(hasCurrent) ?? first;
}

/**
 * Warns of a login from the old CA. It is not renewed automatically, because an attacker with the leaked key could have
 * issued it. An administrator who knows the user has to issue the new one.
 */
function warnOfLogin(certPem: string | undefined, { certificates, endsAt }: CaResponse): void {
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

/** For members of earlier releases: in the CA's last year, a ConfigMap holds its renewed certificate, if the user may read it. */
async function trustRenewed<T extends KubeconfigWithCas>(
  { clusterApi, signal }: ClusterConnection,
  file: T,
  caPem: string,
): Promise<T | undefined> {
  try {
    const clusterPem = readRenewedCaCertificate(
      await clusterApi.get(configMaps, renewedCaConfigMapRef, signal),
      caPem,
    );
    return clusterPem === undefined
      ? undefined
      : withAuthorities(file, { clusterPems: [clusterPem], keepsOthers: true });
  } catch (error) {
    if (isApiError(error, 'Forbidden')) return undefined;
    throw error;
  }
}
