import { memberStateOf } from '../api/cluster/member-state.ts';
import type { ConditionText } from '../api/conditions.ts';
import type { BackupSchedule } from '../api/generated/backup-schedule.ts';
import { backupSchedules as resource } from '../api/generated/resources.ts';
import { isOnline } from '../reconcilers/member/availability.ts';
import { createController, type Controller, type ControllerTools } from './controller.ts';
import type { ControllerInformers } from './informers.ts';
import { enqueueOnMemberAvailability } from './views/wakers.ts';

/** The member that a schedule names runs it and reports on it. This only answers a spec that no such member can see. */
export function createBackupScheduleController(
  informers: ControllerInformers,
  tools: ControllerTools,
): Controller {
  const { backupSchedules, members } = informers;
  function summarize({ metadata, spec, status }: BackupSchedule): ConditionText | undefined {
    if (spec.member === undefined || status?.observedGeneration === metadata.generation) return undefined;
    const member = members.get(spec.member);
    const subject = `member ${spec.member}, which should run it,`;
    if (member === undefined)
      return { status: 'False', reason: 'MemberNotFound', message: `${subject} does not exist` };
    const { state } = memberStateOf(member);
    return isOnline(member)
      ? undefined
      : { status: 'False', reason: 'MemberOffline', message: `${subject} is ${state}` };
  }
  return createController<BackupSchedule, undefined>(
    {
      resource,
      informer: backupSchedules,
      statusSteps: [],
      depsFor: () => undefined,
      summarize,
      alsoOn: [enqueueOnMemberAvailability(informers, backupSchedules, tools.clock)],
    },
    tools,
  );
}
