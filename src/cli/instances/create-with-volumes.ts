import { isApiError } from '../../api/api-error.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { instances, storageVolumes } from '../../api/generated/resources.ts';
import type { ClusterConnection } from '../cluster-connection.ts';
import { readMount } from './docker-words.ts';

/** As Docker does, it makes those volumes of `--volume` that are missing, in `pool`. A refusal leaves none of them. */
export async function createWithVolumes(
  { clusterApi, namespace, signal }: ClusterConnection,
  instance: Instance,
  pool: string | undefined,
  mounts: readonly string[],
): Promise<Instance> {
  const names = new Set(mounts.flatMap((text) => readMount(text)?.[1].disk?.volume ?? []));
  if (pool === undefined || names.size === 0) return clusterApi.create(instances, instance, signal);
  await clusterApi.create(instances, instance, signal, { isDryRun: true });
  const { apiVersion, kind } = storageVolumes;
  const made: string[] = [];
  try {
    for (const name of names) {
      if ((await clusterApi.get(storageVolumes, { namespace, name }, signal)) !== undefined) continue;
      const volume = { apiVersion, kind, metadata: { namespace, name }, spec: { pool } };
      const created = await clusterApi.create(storageVolumes, volume, signal).catch((error: unknown) => {
        if (!isApiError(error, 'AlreadyExists')) throw error; // by a launch beside this one
      });
      if (created !== undefined) made.push(name);
    }
  } catch (error) {
    // As by a quota. After any other failure the same command goes on with those that are there.
    if (isApiError(error, 'Forbidden') || isApiError(error, 'Invalid'))
      for (const name of made) await clusterApi.delete(storageVolumes, { namespace, name }, {}, signal);
    throw error;
  }
  for (const name of made) console.error(`Made volume ${name} in pool ${pool}`);
  return clusterApi.create(instances, instance, signal);
}
