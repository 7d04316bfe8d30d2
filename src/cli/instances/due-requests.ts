import { isDeepStrictEqual } from 'node:util';
import type { Instance, InstanceSpec } from '../../api/generated/instance.ts';

/** Those wishes that replace its disk and have not been carried out, in the order in which they will be. */
export function findDueRequests({
  spec: { rebuild, restore },
  status,
}: Instance): Pick<InstanceSpec, 'rebuild' | 'restore'> {
  return {
    ...(rebuild === undefined || rebuild === status?.rebuilt ? {} : { rebuild }),
    ...(restore === undefined || isDeepStrictEqual(restore, status?.restored) ? {} : { restore }),
  };
}
