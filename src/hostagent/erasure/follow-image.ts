import type { Instance } from '../../api/generated/instance.ts';
import type { AgentTools } from '../shared/agent-tools.ts';
import type { DiskRecord } from '../storage/instance-records.ts';
import type { InstanceParts } from '../instance/spec/resolve-instance.ts';
import type { RestoreDeps } from './restore-disk.ts';

/**
 * Returns the digest that an instance with `rebuildOnImageUpdate` must be rebuilt from, or undefined. A disk is
 * replaced only if it is known to come from another version of the image.
 */
export function findImageUpdate(
  { rebuildOnImageUpdate, hold }: Instance['spec'],
  disk: Pick<DiskRecord, 'imageDigest' | 'isMade'> | undefined,
  { imageDigest, isProtectedFromDeletion }: Pick<InstanceParts, 'imageDigest' | 'isProtectedFromDeletion'>,
): string | undefined {
  if (rebuildOnImageUpdate !== true || hold !== undefined || isProtectedFromDeletion === true)
    return undefined;
  const isOfImage = disk?.isMade === true && disk.imageDigest?.startsWith('sha256:') === true;
  return isOfImage && disk.imageDigest !== imageDigest ? imageDigest : undefined;
}

/**
 * Shuts the instance down gracefully before an automatic rebuild, unlike a manual one: the user did not choose the time, and
 * the instance's writes to volumes persist. Returns a progress message while waiting, and otherwise undefined.
 */
export async function shutDownForImageUpdate(
  {
    clock,
    driver,
    events,
    isDraining,
  }: Pick<AgentTools, 'clock'> & Pick<RestoreDeps, 'driver' | 'events' | 'isDraining'>,
  stored: Instance,
  name: string,
  { stopGraceMs }: Pick<InstanceParts, 'stopGraceMs'>,
  signal: AbortSignal,
): Promise<string | undefined> {
  const observed = await driver.observe(name, signal);
  if (observed?.state !== 'Running') return undefined;
  const doing = `shutting down for the new version of image ${stored.spec.image ?? ''}`;
  if (observed.stopRequestedAtMs !== undefined)
    return Math.abs(clock.now() - observed.stopRequestedAtMs) < stopGraceMs ? doing : undefined;
  if (await isDraining(observed)) return doing;
  events.record(stored, 'Normal', 'Updating', doing);
  await driver.apply({ action: 'requestStop', name }, signal);
  return doing;
}
