import { isDeepStrictEqual } from 'node:util';
import type { DeviceSpec, NicSpec } from '../../device/driver.ts';

/**
 * Whether only the MTU of a NIC on a managed network differs. Such a NIC is not replugged, because it would lose
 * its addresses, and one change of a Network would do that to all its instances.
 */
export function differsOnlyInMtu(had: DeviceSpec | undefined, wanted: DeviceSpec): wanted is NicSpec {
  if (had?.type !== 'nic' || wanted.type !== 'nic' || wanted.wiring !== undefined) return false;
  return had.mtu !== wanted.mtu && isDeepStrictEqual({ ...had, mtu: wanted.mtu }, wanted);
}
