import { storageVolumes } from '../../api/generated/resources.ts';
import { isWritable, listWritableVolumes } from '../../api/capture/with-volumes.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { isDeleting } from '../../reconcilers/finalizers.ts';
import { volumesOf } from '../../reconcilers/instance/devices.ts';
import type { Scenario } from '../scenario.ts';
import type { HostInstanceView } from './host-instance-view.ts';

/** An instance that loses a volume runs on without its data. A deleted volume waits for just that. */
export function forecastDetaches(
  scenario: Scenario,
  before: HostInstanceView,
  after: HostInstanceView,
  cause: KubernetesObject | undefined,
): void {
  const kept = volumesOf(after.expanded.devices);
  const written = listWritableVolumes(before.expanded.devices);
  for (const name of volumesOf(before.expanded.devices).filter((one) => !kept.includes(one))) {
    const volume = scenario.before.get(storageVolumes, { ...before.instance.metadata, name });
    if (volume?.status?.path === undefined) continue;
    if (isDeleting(volume.metadata))
      scenario.noteErasure(
        volume,
        'it was deleted, so it is erased when the last instance detaches it',
        after.instance,
      );
    else if (written.includes(name) && isWritable(volume))
      scenario.note(
        after.instance,
        { type: 'AtRisk', isDetach: true, message: `it no longer has the data of volume ${name}` },
        cause,
      );
  }
  const mounts = new Set(after.expanded.devices.values().map(({ disk }) => `${disk?.volume} ${disk?.path}`));
  for (const { disk } of before.expanded.devices.values()) {
    const { volume = '', path = '' } = disk ?? {};
    if (!written.includes(volume) || !kept.includes(volume) || mounts.has(`${volume} ${disk?.path}`))
      continue;
    const message = `it no longer has the data of volume ${volume} at ${path}`;
    scenario.note(after.instance, { type: 'AtRisk', isDetach: true, message }, cause);
  }
}
