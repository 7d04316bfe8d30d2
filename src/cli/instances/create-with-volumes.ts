import type { Instance } from '../../api/generated/instance.ts';
import { instances, storageVolumes } from '../../api/generated/resources.ts';
import type { ClusterConnection } from '../cluster-connection.ts';
import { createObject } from '../create-object.ts';
import { readMount } from './docker-words.ts';

/**
 * As Docker does, it makes those volumes of `--volume` that are missing, in `pool`; none for an instance that would be refused.
 * They stay when something fails later: a launch beside this one may use them by then.
 */
export async function createWithVolumes(
  connection: ClusterConnection,
  instance: Instance,
  pool: string | undefined,
  mounts: readonly string[],
): Promise<Instance> {
  const { clusterApi, namespace, signal } = connection;
  const names = new Set(mounts.flatMap((text) => readMount(text)?.[1].disk?.volume ?? []));
  if (pool === undefined || names.size === 0) return clusterApi.create(instances, instance, signal);
  await clusterApi.create(instances, instance, signal, { isDryRun: true });
  for (const name of names) {
    const isThere = async () =>
      (await clusterApi.get(storageVolumes, { namespace, name }, signal)) !== undefined;
    if (await isThere()) continue;
    try {
      await createObject(connection, storageVolumes, name, { spec: { pool } });
      console.error(`Volume ${name} created in pool ${pool}`);
    } catch (error) {
      // A launch beside this one may have made it, and with that reached a quota.
      if (!(await isThere())) throw error;
    }
  }
  return clusterApi.create(instances, instance, signal);
}
