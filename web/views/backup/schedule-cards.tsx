import type { BackupSchedule, BackupScheduleStatus } from '../../../src/api/generated/backup-schedule.ts';
import { capitalize, formatSize } from '../../model/words.ts';
import { Ago, Card, Facts, Meter } from '../../widgets/parts.tsx';

interface Props {
  readonly schedule: BackupSchedule;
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
      {running !== undefined && <Progress running={running} />}
    </>
  );
}

function Progress({
  running: { startedAt, message, items },
}: {
  readonly running: NonNullable<BackupScheduleStatus['running']>;
}) {
  return (
    <>
      <p>
        Backing up now, started <Ago at={startedAt} />
      </p>
      {items !== undefined && (
        <Meter
          isProgress
          label="Backup progress"
          share={items.done / items.total}
          text={`${items.done} of ${items.total} disks and images done`}
        />
      )}
      <p class="muted">{message}</p>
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

export function ScheduleCards({ schedule }: Props) {
  const { spec, status: { lastRun, lockedUntil, nextRunAt, drill, tampering, versionList } = {} } = schedule;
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
            ['Locked until', lockedUntil],
            ['List digest', versionList?.digest],
            ['Tampering', tampering?.message],
            ['Next run', nextRunAt === undefined ? 'Only on request' : <Ago at={nextRunAt} />],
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
            ['Locked', spec.lockDays === undefined ? 'No' : `For ${spec.lockDays} days after each run`],
          ]}
        />
      </Card>
    </>
  );
}
