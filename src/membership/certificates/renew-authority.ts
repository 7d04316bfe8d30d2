import { X509Certificate } from 'node:crypto';
import { isApiError } from '../../api/api-error.ts';
import { configMaps, type ConfigMap } from '../../api/builtin.ts';
import { type Clock, nowLowerBound } from '../../base/clock.ts';
import {
  authorityCertificateKey,
  renewedCaConfigMapRef,
  readRenewedCaCertificate,
} from '../client/authority-certificate.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { createAuthority, type KeyedCertificate } from '../pki/certificates.ts';

export interface RenewAuthorityDeps {
  /** Authenticates as a controller. */
  readonly clusterApi: Pick<ClusterApi, 'create' | 'get' | 'mergePatch'>;
  readonly clock: Pick<Clock, 'now'>;
}

const dayMs = 24 * 3_600_000;
// Gives users a year to update their kubeconfigs, which work with the old CA certificate until it expires.
const aheadMs = 365 * dayMs;

/**
 * Returns the CA certificate to use. In its last year, or if it is not valid yet, that is a new certificate for the same key, shared by all members.
 * Certificates signed under either stay valid, because the key is unchanged.
 */
export async function renewAuthority(
  own: KeyedCertificate,
  deps: RenewAuthorityDeps,
  signal: AbortSignal,
): Promise<string> {
  if (!isDue(own.certPem, nowLowerBound(deps.clock))) return own.certPem;
  try {
    return await takeOrMake(own, deps, signal);
  } catch (error) {
    if (!isApiError(error, 'AlreadyExists', 'Conflict')) throw error;
    // Another member renewed it first. Use that certificate.
    return takeOrMake(own, deps, signal);
  }
}

async function takeOrMake(
  own: KeyedCertificate,
  deps: RenewAuthorityDeps,
  signal: AbortSignal,
): Promise<string> {
  const nowMs = nowLowerBound(deps.clock);
  const stored = await deps.clusterApi.get(configMaps, renewedCaConfigMapRef, signal);
  const offered = readRenewedCaCertificate(stored, own.certPem);
  if (offered !== undefined && !isDue(offered, nowMs)) return offered;
  const certPem = await createAuthority(readAuthorityId(own.certPem), own.keyPem, nowMs);
  await publish(deps.clusterApi, stored, certPem, signal);
  return certPem;
}

/** The subject must not change, because issued certificates name it as their issuer. */
function readAuthorityId(certPem: string): string {
  const { subject } = new X509Certificate(certPem);
  const id = /^CN=muster-(.+)$/.exec(subject)?.[1];
  if (id === undefined) throw new Error(`the CA's subject is ${subject}, not CN=muster-ID`);
  return id;
}

function isDue(certPem: string, nowMs: number): boolean {
  const { validFromDate, validToDate } = new X509Certificate(certPem);
  const lifeMs = validToDate.getTime() - validFromDate.getTime();
  return nowMs < validFromDate.getTime() || nowMs >= validToDate.getTime() - Math.min(aheadMs, lifeMs / 3);
}

/** Stores the renewed certificate. If several members try at once, one succeeds and the others get a conflict. */
async function publish(
  clusterApi: RenewAuthorityDeps['clusterApi'],
  stored: ConfigMap | undefined,
  certPem: string,
  signal: AbortSignal,
): Promise<void> {
  const data = { [authorityCertificateKey]: certPem };
  if (stored === undefined) {
    const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { ...renewedCaConfigMapRef }, data };
    await clusterApi.create(configMaps, object, signal);
    return;
  }
  const { resourceVersion } = stored.metadata;
  const patch = { metadata: { resourceVersion }, data };
  await clusterApi.mergePatch(configMaps, renewedCaConfigMapRef, patch, {}, signal);
}
