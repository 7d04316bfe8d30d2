import type { Instance, InstanceCloudInit } from '../../../api/generated/instance.ts';
import { cloudInitIdAnnotation } from '../../../api/instance/adoption.ts';

/**
 * The files that cloud-init's data source "NoCloud" reads. The id of the instance never changes, so that no later change has it set up
 * everything anew, host keys included.
 */
export function buildCloudSeed(
  { annotations, name, uid = '' }: Pick<Instance['metadata'], 'annotations' | 'name' | 'uid'>,
  { userData, vendorData, networkConfig }: InstanceCloudInit,
): Readonly<Record<string, string>> {
  const earlier = annotations?.[cloudInitIdAnnotation];
  const id = earlier === undefined ? uid : JSON.stringify(earlier);
  return {
    'meta-data': `instance-id: ${id}\nlocal-hostname: ${name}\n`,
    // Without this file there is no seed.
    'user-data': userData ?? '#cloud-config\n',
    ...(vendorData === undefined ? {} : { 'vendor-data': vendorData }),
    ...(networkConfig === undefined ? {} : { 'network-config': networkConfig }),
  };
}
