import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { buildTrustPasswordSecret, isTrustPassword, trustPasswordSecretRef } from './trust-password.ts';
import { secrets } from '../../api/builtin.ts';

/** Sets the password with which hosts can join. As in LXD, an empty one disables joining by password. */
export async function storeTrustPassword(
  clusterApi: ClusterApi,
  password: string,
  signal: AbortSignal,
): Promise<'changed' | 'created' | 'deleted' | 'unchanged'> {
  const stored = await clusterApi.get(secrets, trustPasswordSecretRef, signal);
  if (password === '') {
    if (stored === undefined) return 'unchanged';
    await clusterApi.delete(secrets, trustPasswordSecretRef, {}, signal);
    return 'deleted';
  }
  if (await isTrustPassword(stored, password)) return 'unchanged';
  const secret = await buildTrustPasswordSecret(password);
  if (stored === undefined) {
    await clusterApi.create(secrets, secret, signal);
    return 'created';
  }
  const { type, data } = secret;
  await clusterApi.mergePatch(secrets, trustPasswordSecretRef, { type, data }, {}, signal);
  return 'changed';
}
