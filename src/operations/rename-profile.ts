import { isDeepStrictEqual } from 'node:util';
import { instanceProfiles } from '../api/defaults.ts';
import type { InstanceSpec } from '../api/generated/instance.ts';
import { markRules } from '../api/generated/marks.ts';
import { instances, instanceSets, profiles } from '../api/generated/resources.ts';
import type { Profile } from '../api/generated/profile.ts';
import { UsageError } from '../base/usage-error.ts';
import type { ClusterApi } from '../runtime/cluster-api.ts';
import { propagateRename, checkRenameNotDeclared } from '../workflows/propagate-rename.ts';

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
  const annotations = Object.fromEntries(
    Object.entries(all).filter(([key]) => markRules.get(key)?.restore === 'keep'),
  );
  await refuseFixedName(connection, former);
  await checkRenameNotDeclared(
    clusterApi,
    { resource: profiles, object: { apiVersion, kind, metadata }, to: name },
    signal,
  );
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
  try {
    await propagateRename(clusterApi, { from: { kind, namespace, name: former }, to: name }, signal, {
      onRefused(object, error) {
        if (object.kind === instances.kind) throw error;
      },
    });
  } catch (error) {
    if (existing === undefined) await deleteIfUnused(connection, name).catch(() => undefined);
    throw error;
  }
  await clusterApi.delete(profiles, { namespace, name: former }, {}, signal);
}

async function deleteIfUnused({ clusterApi, namespace, signal }: Connection, name: string): Promise<void> {
  const { items } = await clusterApi.list(instances, { namespace }, signal);
  if (!items.some(({ spec }) => instanceProfiles(spec).includes(name)))
    await clusterApi.delete(profiles, { namespace, name }, {}, signal);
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
