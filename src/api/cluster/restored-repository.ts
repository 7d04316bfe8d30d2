import type { ConditionText } from '../conditions.ts';
import type { ObjectMeta } from '../meta.ts';

/** A condition of a GitRepository, from the restore of its cluster until it is resumed. */
export const suspendedByRestoreCondition = 'SuspendedByRestore';

export function describeSuspensionByRestore({ name, namespace = '' }: ObjectMeta): ConditionText {
  return {
    status: 'True',
    reason: 'ClusterRestored',
    message: `suspended by the restore of the cluster; when the hosts and disks are back, run: muster git resume ${name} -n ${namespace}`,
  };
}
