import type { Instance, InstanceCloudInit } from '../generated/instance.ts';
import { cloudInitIdAnnotation } from './adoption.ts';

/**
 * Returns the annotation with which another object continues this instance for cloud-init. With a new ID, its first-boot scripts
 * would run again on the live data. A container without `cloudInit` has its ID on its disk. `cloudInit` includes that of the profiles.
 */
export function keepCloudInitId(
  { metadata: { annotations, uid = '' }, spec }: Instance,
  cloudInit: InstanceCloudInit,
): Readonly<Record<string, string>> {
  const hasOwnId = spec.type === 'virtual-machine' || Object.keys(cloudInit).length > 0;
  const id = annotations?.[cloudInitIdAnnotation] ?? (hasOwnId ? uid : undefined);
  return id === undefined ? {} : { [cloudInitIdAnnotation]: id };
}
