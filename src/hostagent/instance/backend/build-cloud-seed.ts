import { toHostname } from '../../../api/formats/lxd-name.ts';
import type { Instance, InstanceCloudInit } from '../../../api/generated/instance.ts';
import { cloudInitIdAnnotation } from '../../../api/instance/adoption.ts';

/** The directory in which a container finds its cloud-init seed. Image templates write to the same directory. */
export const seedDirectory = '/var/lib/cloud/seed/nocloud-net';

/**
 * The files that cloud-init's NoCloud data source reads. The instance ID never changes: with a new one, cloud-init would run
 * again and replace the SSH host keys.
 */
export function buildCloudSeed(
  { annotations, name, uid = '' }: Pick<Instance['metadata'], 'annotations' | 'name' | 'uid'>,
  { userData, vendorData, networkConfig }: InstanceCloudInit,
): Readonly<Record<string, string>> {
  const earlier = annotations?.[cloudInitIdAnnotation];
  const id = earlier === undefined ? uid : JSON.stringify(earlier);
  return {
    'meta-data': `instance-id: ${id}\nlocal-hostname: ${toHostname(name)}\n`,
    // cloud-init ignores a seed without this file.
    'user-data': userData ?? '#cloud-config\n',
    ...(vendorData === undefined ? {} : { 'vendor-data': vendorData }),
    ...(networkConfig === undefined ? {} : { 'network-config': networkConfig }),
  };
}
