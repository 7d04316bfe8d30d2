import type { Instance } from '../../../api/generated/instance.ts';
import { instances, storageVolumes } from '../../../api/generated/resources.ts';
import type { ClusterConnection } from '../../shared/cluster-connection.ts';
import { createObject } from '../../shared/create-object.ts';
import { readMount } from './docker-words.ts';

/**
 * Like Docker, creates the missing volumes of `--volume` in `pool`, but not for an instance that would be rejected. They are
 * kept after a later failure, because a concurrent launch may be using them by then.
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
      // A concurrent launch may have created it, and so used up a quota.
      if (!(await isThere())) throw error;
    }
  }
  return clusterApi.create(instances, instance, signal);
}
