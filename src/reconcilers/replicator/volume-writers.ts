import { listWritableVolumes } from '../../api/capture/with-volumes.ts';
import type { Transfer } from '../../api/generated/transfer.ts';
import { expandWithExistingProfiles } from '../../api/instance/expand-instance.ts';
import { shouldRun } from '../../api/instance/should-run.ts';
import type { SourceNamespaceObjects } from '../transfer/evaluate-plan.ts';

/** Maps each volume to the running instances that can write to it. With several, it is replicated apart from all of them. */
export function mapVolumesToWriters({
  instances,
  getProfile,
}: SourceNamespaceObjects): ReadonlyMap<string, readonly string[]> {
  const writers = new Map<string, string[]>();
  for (const instance of instances.filter((one) => shouldRun(one)))
    for (const volume of listWritableVolumes(expandWithExistingProfiles(instance, getProfile).devices))
      writers.set(volume, [...(writers.get(volume) ?? []), instance.metadata.name]);
  return writers;
}

/** Whether the Transfer's last copy has the instance with all its volumes, from one instant. */
export function hasConsistentFullCopy({ spec, status }: Transfer): boolean {
  const { consistency, missingVolumes } = status?.capture ?? {};
  return spec.of.kind === 'Instance' && consistency === 'Instant' && missingVolumes === undefined;
}
