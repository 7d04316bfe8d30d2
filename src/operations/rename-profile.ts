import { isDeepStrictEqual } from 'node:util';
import { instanceProfiles } from '../api/defaults.ts';
import type { InstanceSpec } from '../api/generated/instance.ts';
import { instances, instanceSets, profiles } from '../api/generated/resources.ts';
import type { Profile } from '../api/generated/profile.ts';
import { spellingsAnnotation } from '../api/names.ts';
import { UsageError } from '../base/usage-error.ts';
import type { ClusterApi } from '../runtime/cluster-api.ts';
import { retryOnConflict } from '../runtime/retry-on-conflict.ts';

interface Connection {
  readonly clusterApi: ClusterApi;
  readonly namespace: string;
  readonly signal: AbortSignal;
}

/**
 * Renames by copying the profile and switching each instance to the copy. An interrupted rename affects nothing that runs,
 * and can be repeated.
 */
export async function renameProfile(
  connection: Connection,
  { apiVersion, kind, metadata, spec }: Profile,
  name: string,
): Promise<void> {
  const { clusterApi, namespace, signal } = connection;
  const { name: former, labels = {}, annotations: all = {} } = metadata;
  // The other annotations name the manager of the profile under its former name.
  const annotations = Object.fromEntries(Object.entries(all).filter(([key]) => key === spellingsAnnotation));
  await refuseFixedName(connection, former);
  const existing = await clusterApi.get(profiles, { namespace, name }, signal);
  if (existing === undefined)
    await clusterApi.create(
      profiles,
      { apiVersion, kind, metadata: { namespace, name, labels, annotations }, spec },
      signal,
    );
  else if (
    name === former ||
    existing.metadata.deletionTimestamp !== undefined ||
    !isDeepStrictEqual(existing.spec, spec)
  )
    throw new UsageError(`profile "${name}" already exists`);
  for (const user of (await clusterApi.list(instances, { namespace }, signal)).items) {
    if (!instanceProfiles(user.spec).includes(former)) continue;
    // The patch replaces the whole list, so it must not overwrite a concurrent edit.
    await retryOnConflict(async () => {
      const current = await clusterApi.get(instances, user.metadata, signal);
      if (current === undefined) return;
      const renamed = instanceProfiles(current.spec).map((one) => (one === former ? name : one));
      const patch = {
        metadata: { resourceVersion: current.metadata.resourceVersion },
        spec: { profiles: renamed },
      };
      await clusterApi.mergePatch(instances, user.metadata, patch, {}, signal);
    });
  }
  await clusterApi.delete(profiles, { namespace, name: former }, {}, signal);
}

async function refuseFixedName({ clusterApi, namespace, signal }: Connection, name: string): Promise<void> {
  if (name === 'default')
    throw new UsageError('profile "default" cannot be renamed: instances that list no profile use it');
  const { items } = await clusterApi.list(instanceSets, { namespace }, signal);
  const set = items.find(({ spec }) => {
    const template = spec.template.spec as InstanceSpec; // admission has validated the template as an instance spec
    return instanceProfiles(template).includes(name);
  });
  if (set !== undefined)
    throw new UsageError(
      `profile "${name}" is in the template of InstanceSet ${set.metadata.name}, and changing that replaces its instances`,
    );
}
