import type { InstanceSpec } from '../../api/generated/instance.ts';
import { instances, profiles } from '../../api/generated/resources.ts';
import { expandSpec } from '../../api/instance/expand-spec.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import type { Resource } from '../../api/resource.ts';
import type { Call } from '../call.ts';
import { acrossProjects, pathOf } from '../collection.ts';
import { listObjects } from '../objects.ts';
import { confineError } from '../../base/confine-error.ts';

type Device = NonNullable<InstanceSpec['devices']>[string];

/** An instance with the devices of its profiles, or a profile. */
export interface UsedByEntry extends Pick<KubernetesObject, 'kind' | 'metadata'> {
  readonly path: string;
  readonly devices: Readonly<Record<string, Device>>;
}

/** Lists the objects of all projects, or of those that the caller may see. */
export function listVisibleObjects<T extends KubernetesObject>(
  call: Call,
  resource: Resource<T>,
): Promise<readonly T[]> {
  return listObjects(acrossProjects(call), resource);
}

/** Reads the specs, because the condition InUse lags and names only some users. */
export async function listUsedByEntries(
  call: Call,
  list = listVisibleObjects,
): Promise<readonly UsedByEntry[]> {
  const [all, shared] = await Promise.all([list(call, instances), list(call, profiles)]);
  const byProject = Map.groupBy(shared, ({ metadata }) => metadata.namespace);
  const expanded = all.map((one) => ({
    ...one,
    spec: confineError(one, () => expandSpec(one, byProject.get(one.metadata.namespace) ?? [])) ?? one.spec,
  }));
  return [...expanded, ...shared].map(({ kind, metadata, spec }) => ({
    kind,
    metadata,
    devices: spec.devices ?? {},
    path: pathOf([kind === instances.kind ? 'instances' : 'profiles', metadata.name], metadata.namespace),
  }));
}

export function usedByOf(users: readonly UsedByEntry[], isMeant: (device: Device) => boolean): string[] {
  return users.filter(({ devices }) => Object.values(devices).some(isMeant)).map(({ path }) => path);
}
