import { isDeepStrictEqual } from 'node:util';
import { instanceProfiles } from '../../../api/defaults.ts';
import type { InstanceSpec } from '../../../api/generated/instance.ts';
import { instances, instanceSets, profiles } from '../../../api/generated/resources.ts';
import type { ClusterConnection } from '../../cluster-connection.ts';
import { getProfile } from '../../instances/configured.ts';
import { UsageError } from '../../usage-error.ts';

/** A copy takes its place in one instance after the other. Cut off, it has changed nothing that runs, and can be run again. */
export async function renameProfile(
  connection: ClusterConnection,
  former: string,
  name: string,
): Promise<void> {
  const { clusterApi, namespace, signal } = connection;
  const {
    apiVersion,
    kind,
    metadata: { labels = {} },
    spec,
  } = await getProfile(connection, former);
  await refuseFixedName(connection, former);
  const existing = await clusterApi.get(profiles, { namespace, name }, signal);
  if (existing === undefined)
    await clusterApi.create(
      profiles,
      { apiVersion, kind, metadata: { namespace, name, labels }, spec },
      signal,
    );
  else if (
    name === former ||
    existing.metadata.deletionTimestamp !== undefined ||
    !isDeepStrictEqual(existing.spec, spec)
  )
    throw new UsageError(`profile "${name}" already exists`);
  for (const user of (await clusterApi.list(instances, { namespace }, signal)).items) {
    const named = instanceProfiles(user.spec);
    if (!named.includes(former)) continue;
    const patch = { spec: { profiles: named.map((one) => (one === former ? name : one)) } };
    await clusterApi.mergePatch(instances, { namespace, name: user.metadata.name }, patch, {}, signal);
  }
  await clusterApi.delete(profiles, { namespace, name: former }, {}, signal);
  console.error(`Profile ${former} renamed to ${name}.`);
}

async function refuseFixedName(
  { clusterApi, namespace, signal }: ClusterConnection,
  name: string,
): Promise<void> {
  if (name === 'default')
    throw new UsageError('profile "default" cannot be renamed: instances that list no profile use it');
  const { items } = await clusterApi.list(instanceSets, { namespace }, signal);
  const set = items.find(({ spec }) => {
    const template = spec.template.spec as InstanceSpec; // admission has checked it as one
    return instanceProfiles(template).includes(name);
  });
  if (set !== undefined)
    throw new UsageError(
      `profile "${name}" is in the template of InstanceSet ${set.metadata.name}, and changing that replaces its instances`,
    );
}
