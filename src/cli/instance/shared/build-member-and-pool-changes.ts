import type { Instance, InstanceSpec } from '../../../api/generated/instance.ts';
import { clusterGroups, members, profiles, storagePools } from '../../../api/generated/resources.ts';
import { expandInstance } from '../../../api/instance/expand-instance.ts';
import type { ClusterConnection } from '../../shared/cluster-connection.ts';
import { readTarget } from './launch-spec.ts';
import { listIfAllowed, requireExisting } from './require-existing.ts';
import { requireRootPool } from './require-root-pool.ts';

export interface MemberAndPoolFlags {
  readonly target?: string | undefined;
  readonly storage?: string | undefined;
}

/** Returns the spec changes for `--target` and `--storage`. The root disk keeps its other settings. */
export async function buildMemberAndPoolChanges(
  connection: ClusterConnection,
  instance: Instance,
  { target, storage }: MemberAndPoolFlags,
): Promise<Pick<InstanceSpec, 'devices' | 'placement'>> {
  const placement = target === undefined ? undefined : readTarget(target);
  const given = (name: string | undefined): readonly string[] => (name === undefined ? [] : [name]);
  await requireExisting(connection, connection.namespace, [
    ['member', members, given(placement?.member)],
    ['group', clusterGroups, given(placement?.clusterGroup)],
    ['storage pool', storagePools, given(storage)],
  ]);
  if (storage === undefined) return { placement };
  await requireRootPool(connection, storage);
  const known = await listIfAllowed(connection, profiles, connection.namespace);
  const expansion = expandInstance(instance, (name) => known?.find(({ metadata }) => metadata.name === name));
  const devices = expansion.kind === 'expanded' ? [...expansion.instance.devices] : [];
  const [name = 'root', root] = devices.find(([, { disk }]) => disk?.path === '/') ?? [];
  return {
    placement,
    devices: {
      ...instance.spec.devices,
      [name]: { type: 'disk', disk: { ...root?.disk, path: '/', pool: storage } },
    },
  };
}
