import type { Instance, InstanceDevice } from '../../../api/generated/instance.ts';
import { instances, storageVolumes } from '../../../api/generated/resources.ts';
import type { StorageVolume } from '../../../api/generated/storage-volume.ts';
import { readTarget } from '../../instance/shared/launch-spec.ts';
import type { HostRecord } from '../host-record.ts';

export const claimLabel = 'muster.dev/host-claim';

export interface HostVmSpec {
  readonly namespace: string;
  readonly image: string;
  readonly cpus: number;
  readonly memory: string;
  readonly rootSize: string;
  readonly disks: number;
  readonly diskSize: string;
  readonly storage: string;
  readonly network: string;
  readonly profiles: readonly string[];
  readonly target: string | undefined;
}

/** Returns the objects of a host that is a VM, in creation order. */
export function buildHostVmObjects(
  { name, claim }: HostRecord,
  shape: HostVmSpec,
  userData: string,
): { readonly volumes: readonly StorageVolume[]; readonly instance: Instance } {
  const { namespace, image, cpus, memory, storage: pool, network, profiles, target } = shape;
  const marked = { namespace, labels: { [claimLabel]: claim } };
  const disks = Array.from({ length: shape.disks }, (_, index) => `disk${index + 1}`);
  const volumes = disks.map((disk) => ({
    apiVersion: storageVolumes.apiVersion,
    kind: storageVolumes.kind,
    metadata: { ...marked, name: `${name}-${disk}` },
    spec: { pool, contentType: 'block' as const, size: shape.diskSize },
  }));
  const devices: Record<string, InstanceDevice> = {
    root: { type: 'disk', disk: { path: '/', pool, size: shape.rootSize } },
    eth0: { type: 'nic', nic: { network } },
    ...Object.fromEntries(disks.map((disk) => [disk, { type: 'disk', disk: { volume: `${name}-${disk}` } }])),
  };
  const instance = {
    apiVersion: instances.apiVersion,
    kind: instances.kind,
    metadata: { ...marked, name },
    spec: {
      type: 'virtual-machine' as const,
      image,
      resources: { cpus, memory },
      devices,
      cloudInit: { userData },
      // Healing would recreate the VM from its image, without its member's data and with a join token that is already used.
      healing: 'never' as const,
      ...(profiles.length > 0 && { profiles: [...profiles] }),
      ...(target !== undefined && { placement: readTarget(target) }),
    },
  };
  return { volumes, instance };
}
