import { DatabaseBackup, FlaskConical, type IconNode } from 'lucide';

import type { BackupSchedule } from '../../../src/api/generated/backup-schedule.ts';
import { backupSchedules } from '../../../src/api/generated/resources.ts';
import { capitalize, formatSize } from '../../model/words.ts';
import { toPatch } from '../../model/writes.ts';
import { fieldColumn, stateColumn, timeColumn } from '../../objects/columns.tsx';
import { commit } from '../../objects/commit.tsx';
import type { Action, View } from '../../objects/view.ts';
import { Ago, Card, Facts } from '../../widgets/parts.tsx';
import { report } from '../../widgets/toasts.tsx';

interface Props {
  readonly schedule: BackupSchedule;
}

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

export function LastBackup({ schedule: { status: { running, lastComplete } = {} } }: Props) {
  return (
    <>
      <p>
        {lastComplete === undefined ? (
          'None yet'
        ) : (
          <>
            <Ago at={lastComplete.startedAt} />, {formatSize(lastComplete.sizeBytes)}
          </>
        )}
      </p>
      {running !== undefined && <p class="muted">Backing up now: {running.message}</p>}
    </>
  );
}

export function LastDrill({ schedule: { status: { drill: { running, lastRun } = {} } = {} } }: Props) {
  if (running !== undefined) return <>Running: {running.message}</>;
  return lastRun === undefined ? (
    <>None yet</>
  ) : (
    <>
      {lastRun.state} <Ago at={lastRun.startedAt} />
    </>
  );
}

function ScheduleCards({ schedule }: Props) {
  const { spec, status: { lastRun, nextRunAt, drill } = {} } = schedule;
  const scope = [
    spec.namespaces && `namespaces ${spec.namespaces.join(', ')}`,
    spec.selector && 'objects that match its selector',
  ];
  return (
    <>
      <Card title="Backups">
        <Facts
          facts={[
            ['Last complete', <LastBackup schedule={schedule} />],
            ['Last run', lastRun && `${lastRun.state}: ${lastRun.message}`],
            ['Missing in it', lastRun?.missing?.join('; ')],
            ['Next run', nextRunAt && <Ago at={nextRunAt} />],
            ['Last drill', <LastDrill schedule={schedule} />],
            ['Its result', drill?.lastRun?.message],
          ]}
        />
      </Card>
      <Card title="Settings">
        <Facts
          facts={[
            ['Protects', capitalize(scope.filter(Boolean).join(', ') || 'the whole cluster')],
            ['Destination', spec.member === undefined ? spec.to : `${spec.to} on ${spec.member}`],
            ['Schedule', spec.suspend === true ? 'Suspended' : (spec.schedule ?? 'On request')],
            ['Drills', spec.drill?.schedule ?? 'On request'],
            ['Encrypted', spec.keySecretName === undefined ? 'No' : 'Yes'],
          ]}
        />
      </Card>
    </>
  );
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
