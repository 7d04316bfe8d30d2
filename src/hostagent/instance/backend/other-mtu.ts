import { isDeepStrictEqual } from 'node:util';
import type { DeviceSpec, NicSpec } from '../../device/driver.ts';

/**
 * Whether it is the same NIC on a network of ours, with another MTU. That is no reason to take it out: its addresses would go with
 * it, and one change of a Network would do that to all its instances.
 */
export function hasOnlyOtherMtu(had: DeviceSpec | undefined, wanted: DeviceSpec): wanted is NicSpec {
  if (had?.type !== 'nic' || wanted.type !== 'nic' || wanted.wiring !== undefined) return false;
  return had.mtu !== wanted.mtu && isDeepStrictEqual({ ...had, mtu: wanted.mtu }, wanted);
}
