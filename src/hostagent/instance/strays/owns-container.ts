import type { InstanceObservation } from '../driver.ts';
import type { InstanceRecords } from '../../storage/instance-records.ts';
import { volumeName } from '../../shared/instance-names.ts';

/**
 * Whether the driver's instance under this name has this ID. If the driver has lost its UID, it belongs to this
 * ID only if no other record has the name.
 */
export async function ownsContainer(
  records: Pick<InstanceRecords, 'listOf'>,
  observed: InstanceObservation | undefined,
  hostName: string,
  id: string,
): Promise<boolean> {
  if (observed === undefined) return false;
  if (observed.uid !== '') return volumeName(hostName, observed.uid) === id;
  return (await records.listOf(hostName)).every((other) => other === id);
}
