import { adoptionHold } from '../../api/instance/adoption.ts';
import { listDisks, type AdoptionGroup } from './choose-groups.ts';
import { isTakenOverStage, stageOf } from './marks.ts';
import { findAdoptedObject, setStage, waitUntilRunning } from './new-side.ts';
import { reenableSource } from './source-side.ts';
import type { Adoption } from './open-adoption.ts';
import { isInstance } from './plan.ts';

/**
 * Undoes an adoption. The adopted objects keep their data, but are stopped and put on hold (`spec.hold`). Only then are the
 * originals started again.
 */
export async function revertAdoption(adoption: Adoption, group: AdoptionGroup): Promise<void> {
  for (const disk of listDisks(group).toReversed()) {
    const found = await findAdoptedObject(adoption, disk);
    if (found === undefined || stageOf(found) === 'copying') continue;
    const held = isTakenOverStage(stageOf(found))
      ? await setStage(adoption, disk, 'undone', { hold: adoptionHold })
      : found;
    if (isInstance(disk)) await waitUntilRunning(adoption, held, false);
  }
  for (const instance of group.instances) await reenableSource(adoption, instance);
}
