import { imageType } from '../../../api/defaults.ts';
import { images, members, networks, profiles, storagePools } from '../../../api/generated/resources.ts';
import { parseRemoteImageRef } from '../../../api/image/remote-image-ref.ts';
import type { ClusterConnection } from '../../shared/cluster-connection.ts';
import { requireRemoteImage } from '../../image/fetch-image.ts';
import { listIfAllowed, requireExisting } from '../../instance/shared/require-existing.ts';
import { UsageError } from '../../../base/usage-error.ts';
import type { HostVmSpec } from './build-host-vm-objects.ts';

export interface HostVmFlags {
  readonly image?: string;
  readonly cpus?: number;
  readonly memory?: string;
  readonly rootSize?: string;
  readonly disks?: number;
  readonly diskSize?: string;
  readonly storage?: string;
  readonly network?: string;
  readonly profile: readonly string[];
  readonly target?: string;
}

const usual = {
  cpus: 2,
  memory: '4GiB',
  rootSize: '20GiB',
  disks: 2,
  diskSize: '20GiB',
  storage: 'local',
  network: 'musterbr0',
};

/** Validates the flags before anything is created, and makes the cluster fetch the image. */
export async function readHostVmSpec(connection: ClusterConnection, flags: HostVmFlags): Promise<HostVmSpec> {
  const { namespace } = connection;
  const { cpus, memory, rootSize, disks, diskSize, storage, network, profile, target } = {
    ...usual,
    ...flags,
  };
  if (flags.image === undefined)
    throw new UsageError(
      '--image is missing: pass a VM image with cloud-init, such as images:debian/13/cloud',
    );
  await requireExisting(connection, namespace, [
    ['storage pool', storagePools, [storage]],
    ['network', networks, [network]],
    ['profile', profiles, profile],
    ['member', members, target === undefined || target.startsWith('@') ? [] : [target]],
  ]);
  if (target === undefined || target.startsWith('@')) await requireOneNetwork(connection, network);
  const image = await findImage(connection, flags.image);
  return {
    namespace,
    image,
    cpus,
    memory,
    rootSize,
    disks,
    diskSize,
    storage,
    network,
    profiles: profile,
    target,
  };
}

async function requireOneNetwork(connection: ClusterConnection, name: string): Promise<void> {
  const { namespace } = connection;
  const { spec } =
    (await listIfAllowed(connection, networks, namespace))?.find(({ metadata }) => metadata.name === name) ??
    {};
  if (spec?.type !== 'bridge' || (spec.bridge?.mode ?? 'standard') !== 'standard') return;
  if (((await listIfAllowed(connection, members, namespace))?.length ?? 0) <= 1) return;
  throw new UsageError(
    `each member has its own bridge ${name}, so hosts on different members could not reach each ` +
      'other: pass --target MEMBER, or a --network that spans the members',
  );
}

async function findImage(connection: ClusterConnection, word: string): Promise<string> {
  const remote = parseRemoteImageRef(word);
  if (remote !== undefined) return requireRemoteImage(connection, { ...remote, vm: true });
  await requireExisting(connection, connection.namespace, [['image', images, [word]]]);
  const image = (await listIfAllowed(connection, images, connection.namespace))?.find(
    ({ metadata }) => metadata.name === word,
  );
  if (image === undefined || imageType(image) === 'virtual-machine') return word;
  throw new UsageError(`image "${word}" is for containers; a host needs a VM image`);
}
