import { HostError } from '../../exec/host-error.ts';
import type { RuntimeSpec } from '../driver.ts';

/** Throws if a definition would overwrite that of another instance with the same name, or one with a newer epoch. */
export function refuseConflictingDefinition(known: RuntimeSpec, spec: RuntimeSpec): void {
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
