import { secrets } from '../../api/builtin.ts';
import { isMemberIn } from '../../api/cluster/member-state.ts';
import { findCondition } from '../../api/conditions.ts';
import type { Member } from '../../api/generated/member.ts';
import { members } from '../../api/generated/resources.ts';
import { messageHasFingerprint } from '../../api/legacy-messages.ts';
import { systemClock } from '../../base/clock.ts';
import {
  apiCertificateSecretRef,
  storeApiCertificate,
} from '../../membership/client/api-certificate-secret.ts';
import {
  coversHost,
  readCertificateChain,
  type CertificateChain,
} from '../../membership/client/certificate-chain.ts';
import { readTextFile } from '../../documents/read-text.ts';
import { readKubeconfigDocument } from '../../membership/client/read-kubeconfig-document.ts';
import { formatYaml } from '../shared/yaml.ts';
import { withAuthorities, type KubeconfigWithCas } from '../../membership/client/kubeconfig-authorities.ts';
import { watchListUntil } from '../../runtime/watch-until.ts';
import { withCluster, type ClusterConnection } from '../shared/cluster-connection.ts';
import { findKubeconfigFiles } from '../shared/kubeconfig-files.ts';
import { findCurrentContextFile } from '../kubeconfig.ts';
import type { GlobalFlags } from '../program/flags.ts';
import { replaceKubeconfig } from '../shared/replace-kubeconfig.ts';
import { UsageError } from '../../base/usage-error.ts';

const condition = 'APICertificateValid';
const shownMs = 30_000;

/** Gives every member the certificate to serve to clients. Offline members get it when they return. */
export async function updateCertificate(
  certFile: string,
  keyFile: string,
  flags: GlobalFlags,
): Promise<void> {
  const files = { certPem: await readTextFile(certFile), keyPem: await readTextFile(keyFile) };
  const chain = readCertificateChain(files.certPem, files.keyPem, systemClock.now());
  if ('problem' in chain) throw new UsageError(`${certFile}: ${chain.problem}`);
  const file = findCurrentContextFile(findKubeconfigFiles(flags.kubeconfig, process.env));
  await withCluster(file, async (connection) => {
    const { items } = await connection.clusterApi.list(members, {}, connection.signal);
    await storeApiCertificate(connection.clusterApi, files, connection.signal);
    // Add the new certificate's CA to the kubeconfig at once, because the next request may already be served with it.
    await trust(file, chain.anchorPem);
    await waitUntilShown(connection, chain.fingerprint);
    warnOfHosts(items, chain);
  });
}

/** Makes the members serve their own certificates again. */
export async function removeCertificate(flags: GlobalFlags): Promise<void> {
  const file = findCurrentContextFile(findKubeconfigFiles(flags.kubeconfig, process.env));
  await withCluster(file, async ({ clusterApi, signal }) => {
    if ((await clusterApi.get(secrets, apiCertificateSecretRef, signal)) === undefined) {
      throw new UsageError('no custom certificate is set');
    }
    await clusterApi.delete(secrets, apiCertificateSecretRef, {}, signal);
    await trust(file, undefined);
    console.error('The members serve their own certificates again.');
  });
}

async function trust(file: string, anchorPem: string | undefined): Promise<void> {
  const config = readKubeconfigDocument(file) as KubeconfigWithCas; // the connection was opened with this file
  const changed = withAuthorities(config, anchorPem === undefined ? {} : { anchorPem });
  if (changed === undefined) return;
  await replaceKubeconfig(file, formatYaml(changed));
}

async function waitUntilShown(connection: ClusterConnection, fingerprint: string): Promise<void> {
  const endMs = performance.now() + shownMs;
  await watchListUntil(connection, members, {}, (all) => {
    const awaited = all.filter((member) => isOnline(member) && !isShownBy(member, fingerprint));
    if (all.length > 0 && awaited.length === 0) {
      const away = all.filter((member) => !isOnline(member)).map(({ metadata }) => metadata.name);
      console.error(`All running members now serve the certificate (SHA-256 ${fingerprint}).`);
      if (away.length > 0) console.error(`${away.join(', ')}: will be updated when it is back`);
      return true;
    }
    if (performance.now() > endMs) throw new Error(describeAwaited(awaited));
    return undefined;
  });
}

function describeAwaited(awaited: readonly Member[]): string {
  const told = awaited.map(({ metadata, status }) => {
    const said = findCondition(status, condition);
    return `${metadata.name} (${said?.status === 'False' ? said.message : 'it has not answered'})`;
  });
  return `not every member serves the certificate after ${shownMs / 1_000} s: ${told.join(', ')}`;
}

function isOnline(member: Member): boolean {
  return isMemberIn(member, 'Online');
}

function isShownBy({ status }: Member, fingerprint: string): boolean {
  return (
    status?.customCertificateSha256 === fingerprint ||
    messageHasFingerprint(findCondition(status, condition), fingerprint)
  );
}

/** Warns of uncovered addresses: the certificate is served only for the names that it covers, which users may not expect. */
function warnOfHosts(all: readonly Member[], chain: CertificateChain): void {
  const missing = all
    .map(({ spec }) => new URL(`https://${spec.address}`).hostname)
    .filter((host) => !coversHost(chain, host));
  if (missing.length === 0) return;
  console.error(
    `The certificate does not cover ${missing.join(', ')}: clients that connect there still get the member's own certificate.`,
  );
}
