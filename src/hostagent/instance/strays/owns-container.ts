import type { InstanceObservation } from '../driver.ts';
import type { InstanceRecords } from '../instance-records.ts';
import { volumeName } from '../names.ts';

/**
 * Whether what the driver has under a name is this instance, and not another one of that name. When the driver cannot
 * tell any more, it is whose record is the only one.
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
