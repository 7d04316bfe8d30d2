import { secrets } from '../../../api/builtin.ts';
import type { ClusterProxy } from '../../../api/generated/cluster.ts';
import { clusters } from '../../../api/generated/resources.ts';
import { clusterName } from '../../../api/names.ts';
import type { ClusterConnection } from '../../shared/cluster-connection.ts';
import { putObject } from '../../init/put-object.ts';
import { checkSharedProxyCredentials, proxySecretRef, type ProxyChange } from '../../../lxd/proxy-keys.ts';

/** Patches the Cluster's spec, and keeps the Secret of the proxy credentials in step with the URLs that they came with. */
export async function changeCluster(
  { clusterApi, signal }: Pick<ClusterConnection, 'clusterApi' | 'signal'>,
  spec: object,
  change: ProxyChange | undefined,
): Promise<void> {
  const name = { name: clusterName };
  const stored = change && (await clusterApi.get(clusters, name, signal));
  if (change !== undefined) checkSharedProxyCredentials(stored?.spec?.proxy ?? {}, change);
  const isObsolete = change !== undefined && dropsCredentials(stored?.spec?.proxy ?? {}, change);
  const proxy = change && { proxy: { ...change.proxy, ...(isObsolete && { credentialsSecretName: null }) } };
  await clusterApi.mergePatch(clusters, name, { spec: { ...spec, ...proxy } }, {}, signal);
  // Write the Secret after the patch, so that a rejected patch leaves the old credentials unchanged.
  if (change?.secret !== undefined) await putObject(clusterApi, change.secret, signal);
  if (isObsolete && (await clusterApi.get(secrets, proxySecretRef, signal)) !== undefined)
    await clusterApi.delete(secrets, proxySecretRef, {}, signal);
}

/** Whether the change replaces or unsets every URL that the stored credentials were for. */
function dropsCredentials(stored: ClusterProxy, { proxy, secret }: ProxyChange): boolean {
  const urls = (['http', 'https'] as const).filter((field) => stored[field] !== undefined);
  const isOurs = stored.credentialsSecretName === proxySecretRef.name;
  return isOurs && secret === undefined && urls.length > 0 && urls.every((field) => field in proxy);
}
