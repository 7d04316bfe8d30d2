import type { Instance } from '../../../api/generated/instance.ts';
import { findHostAccess } from '../../../api/instance/host-access.ts';
import { readReplicaState } from '../../../api/link/replica.ts';
import { clusterName, restrictionName } from '../../../api/names.ts';
import { findCpuBaseline } from '../../../api/placement/live-move.ts';
import { formatKey } from '../../../api/resource.ts';
import type { PickTools, PickInformers } from '../instance-tools.ts';
import type { InstanceReferenceLookup } from './resolve-instance.ts';
import { isVolumeLeavingMember, isVolumeMovingAlone } from '../../../api/placement/move.ts';

export type ReferenceLookupDeps = PickTools<'memberName'> &
  PickInformers<
    | 'clusterVolumes'
    | 'clusters'
    | 'images'
    | 'members'
    | 'namespaces'
    | 'networks'
    | 'pools'
    | 'ports'
    | 'profiles'
    | 'restrictions'
    | 'volumes'
  > &
  Pick<InstanceReferenceLookup, 'cephConfigFile' | 'cgroupVersion'> & {
    /** Absent in a preview, which does not report what an instance only has to wait for. */
    readonly informers: Partial<PickInformers<'leaving'>['informers']>;
  };

/** Returns the objects that an instance can refer to, from this member's caches. */
export function createReferenceLookup(
  { cephConfigFile, cgroupVersion, informers, memberName }: ReferenceLookupDeps,
  { namespace = 'default', name, uid }: Instance['metadata'],
): InstanceReferenceLookup {
  const inNamespace = (of: string): string => formatKey({ namespace, name: of });
  const leavesWithAnother = (volume: string): boolean =>
    (informers.leaving?.list() ?? []).some(
      ({ metadata, status }) =>
        isVolumeLeavingMember(status?.move, volume, memberName) &&
        (metadata.namespace ?? 'default') === namespace &&
        metadata.name !== name,
    );
  return {
    memberName,
    cephConfigFile,
    cgroupVersion,
    getImage: (image) => informers.images.get(inNamespace(image)),
    getProfile: (profile) => informers.profiles.get(inNamespace(profile)),
    getPool: (pool) => informers.pools.get(pool),
    getNetwork: (network) => informers.networks.get(network),
    getPort: (port) => informers.ports.get(inNamespace(port)),
    getVolume: (volume) => {
      const found =
        informers.volumes.get(inNamespace(volume)) ?? informers.clusterVolumes.get(inNamespace(volume));
      // A volume that is moving without this instance counts as absent, because this instance's writes would be lost,
      // or the target of a live move would fence this member to get the volume.
      if (found !== undefined && (isVolumeMovingAlone(found) || leavesWithAnother(volume))) return undefined;
      return (found?.status?.move?.instance ?? name) === name ? found : undefined;
    },
    isStandby: readReplicaState(informers.namespaces.get(namespace)).mode === 'standby',
    cpuModel: findCpuBaseline(informers.clusters.get(clusterName), informers.members.get(memberName)),
    featureLevel: informers.clusters.get(clusterName)?.status?.featureLevel,
    restriction: informers.restrictions.get(inNamespace(restrictionName))?.spec,
    hostAccess: findHostAccess(informers.clusters.get(clusterName), { namespace, name, uid }),
  };
}
