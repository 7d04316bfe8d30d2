import { DatabaseBackup, FlaskConical, type IconNode } from 'lucide';

import type { BackupSchedule } from '../../../src/api/generated/backup-schedule.ts';
import { backupSchedules } from '../../../src/api/generated/resources.ts';
import { toPatch } from '../../model/writes.ts';
import { fieldColumn, stateColumn, timeColumn } from '../../objects/columns.tsx';
import { commit } from '../../objects/commit.tsx';
import type { Action, View } from '../../objects/view.ts';
import { lazy } from '../../widgets/lazy.tsx';
import { report } from '../../widgets/toasts.tsx';

const ScheduleCards = lazy(async () => (await import('../lazy-views.ts')).ScheduleCards);

function requesting(label: string, icon: IconNode, specFor: (run: string) => object): Action<BackupSchedule> {
  return {
    label,
    icon,
    right: { verb: 'patch' },
    async run([schedule]) {
      await commit(toPatch(backupSchedules, schedule, { spec: specFor(crypto.randomUUID()) }), {
        verb: label,
      });
      report({ text: `Requested a run of ${schedule.metadata.name}.` });
    },
  };
}

export const scheduleView: View<BackupSchedule> = {
  resource: backupSchedules,
  title: 'Schedules',
  columns: [
    stateColumn,
    fieldColumn('Destination', 'spec.to'),
    fieldColumn('Schedule', 'spec.schedule', { width: 8 }),
    timeColumn('Last complete backup', 'status.lastComplete.startedAt', { width: 11 }),
  ],
  actions: [
    {
      ...requesting('Back up now', DatabaseBackup, (run) => ({ run })),
      isProminent: true,
      whyNot: ({ status }) => status?.running && 'A backup is running.',
    },
    {
      ...requesting('Run a drill', FlaskConical, (run) => ({ drill: { run } })),
      whyNot: ({ status }) => (status?.lastRun === undefined ? 'There is no backup yet.' : undefined),
    },
  ],
  drawCards: (schedule) => <ScheduleCards schedule={schedule} />,
};
