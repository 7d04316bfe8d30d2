import { findCondition } from '../conditions.ts';
import type { Instance } from '../generated/instance.ts';

/** Whether the controller has found that it reserves an address which is another instance's. */
export function isAddressRefused({ status }: Pick<Instance, 'status'>): boolean {
  return findCondition(status, 'Resolved')?.reason === 'AddressTaken';
}
