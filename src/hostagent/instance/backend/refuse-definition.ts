import { HostError } from '../../exec/host-error.ts';
import type { InstanceSpec } from '../driver.ts';

/** What every driver refuses to write over what it knows: somebody else's instance, and a placement of before. */
export function refuseDefinition(known: InstanceSpec, spec: InstanceSpec): void {
  if (known.uid !== spec.uid) {
    throw new HostError(
      'InUse',
      `defining ${spec.name}: this member has another instance with this name, ${known.uid}`,
    );
  }
  if (known.epoch > spec.epoch) {
    const newer = `this member has seen epoch ${known.epoch}, and epoch ${spec.epoch} is older`;
    throw new HostError('Busy', `defining ${spec.name}: ${newer}`);
  }
}
