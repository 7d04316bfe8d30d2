import { describeTampering, isOverdue, findObjectLockProblem } from '../../api/cluster/backup.ts';
import { reachableCondition, withoutPending } from '../../api/cluster/member-state.ts';
import { isDrillNamespace } from '../../api/cluster/drill.ts';
import { needsRebootCondition } from '../../api/cluster/upgrade.ts';
import {
  findCondition,
  isTrue,
  type ObjectWithConditions,
  clockCondition,
  degradedCondition,
} from '../../api/conditions.ts';
import type { BackupSchedule } from '../../api/generated/backup-schedule.ts';
import {
  backupSchedules,
  cephClusters,
  clusters,
  instances,
  members,
  storagePools,
  storageVolumes,
  instanceSets,
  networks,
} from '../../api/generated/resources.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import type { StoreView } from '../../apiserver/admission/store-view.ts';
import { formatMetrics, type MetricFamily } from './format-metrics.ts';
import { findMissingProtection, listProtectionConditions } from '../../api/healing/missing-protection.ts';
import { survivableCondition } from '../../api/healing/survivable.ts';

type Reading<T> = readonly [name: string, help: string, read: (object: T) => boolean | number | undefined];

const holds = (type: string) => (object: ObjectWithConditions) => isTrue(object.status, type);

const survivable: Reading<ObjectWithConditions> = [
  'survivable',
  'Whether it would survive the loss that its spec.mustSurvive names.',
  ({ status }) => findCondition(status, survivableCondition) && isTrue(status, survivableCondition),
];

const isProtected: Reading<ObjectWithConditions> = [
  'protected',
  'Whether it has the standby copy, healing, survival and scheduled snapshots that it asks for. Absent if it asks for none.',
  (object) =>
    listProtectionConditions(object).length === 0 ? undefined : findMissingProtection(object) === undefined,
];

/** Formats cluster-wide metrics for Prometheus. Only the leader serves them, so that there is a single, current view. */
export function formatCluster({ list }: Pick<StoreView, 'list'>, nowMs: number): string {
  const all = withoutPending(list(members));
  const voters = all.filter(({ status }) => status?.databaseRole === 'voter');
  return formatMetrics([
    ...describe('muster_cluster', list(clusters), undefined, [
      ['voters', 'Number of voters.', () => voters.length],
      ['voters_online', 'Number of voters that are online.', () => voters.filter(holds('Online')).length],
      [
        'certificates_expiring',
        'Whether a member certificate expires within 30 days.',
        ({ status }) => findCondition(status, 'CertificatesValid')?.status === 'False',
      ],
      [
        'upgrade_paused',
        'Whether a host upgrade is paused.',
        ({ status }) => status?.upgrade?.state === 'Paused',
      ],
    ]),
    ...describe('muster_cluster_member', all, 'member', [
      ['online', 'Whether the member is online.', holds('Online')],
      [
        'unreachable',
        'Whether the other members cannot connect to it, although it is online.',
        ({ status }) =>
          isTrue(status, 'Online') && findCondition(status, reachableCondition)?.reason === 'Unreachable',
      ],
      ['evacuated', 'Whether the member is evacuated.', ({ spec }) => spec.evacuated === true],
      ['needs_reboot', "Whether the member's host needs a reboot.", holds(needsRebootCondition)],
      [
        'clock_wrong',
        "Whether the member distrusts its host's clock.",
        ({ status }) => findCondition(status, clockCondition)?.status === 'False',
      ],
    ]),
    ...describe('muster_network', list(networks), 'name', [
      ['ready', 'Whether it works on all online members.', holds('Ready')],
    ]),
    ...describe('muster_cluster_pool', list(storagePools), 'pool', [
      ['healthy', 'Whether no member reports a warning for it.', holds('Healthy')],
    ]),
    ...describe('muster_ceph', list(cephClusters), 'name', [
      ['ready', 'Whether all its data is available.', holds('Ready')],
      ['healthy', 'Whether it has no warnings.', holds('Healthy')],
    ]),
    ...describe(
      'muster_instance',
      list(instances).filter(({ metadata }) => !isDrillNamespace(metadata.namespace)),
      'name',
      [
        ['ready', 'Whether the instance matches its spec.', holds('Ready')],
        survivable,
        isProtected,
        [
          'degraded',
          'Whether it is short of memory or disk space, or has lost lxcfs.',
          holds(degradedCondition),
        ],
      ],
    ),
    ...describe('muster_instance_set', list(instanceSets), 'name', [survivable]),
    ...describe('muster_volume', list(storageVolumes), 'name', [isProtected]),
    ...describe('muster_backup', list(backupSchedules), 'schedule', listBackupReadings(nowMs)),
    ...describe('muster_backup_drill', list(backupSchedules), 'schedule', listDrillReadings(nowMs)),
  ]);
}

function listBackupReadings(nowMs: number): readonly Reading<BackupSchedule>[] {
  return [
    [
      'failed',
      "Whether the schedule's last run produced no complete backup.",
      ({ status }) => (status?.lastRun?.state ?? 'Complete') !== 'Complete',
    ],
    [
      'overdue',
      'Whether two scheduled runs have passed since the newest complete backup.',
      (schedule) => isOverdue(schedule, nowMs),
    ],
    [
      'tampered',
      'Whether a run has found that the locked backups were tampered with.',
      (schedule) => describeTampering(schedule) !== undefined,
    ],
    [
      'missing',
      'Whether the destination cannot be listed, or no longer has the newest complete backup.',
      ({ status }) => status?.destination?.problem !== undefined,
    ],
    [
      'age_seconds',
      'Age of the newest complete backup.',
      ({ status }) =>
        status?.lastComplete && Math.round((nowMs - Date.parse(status.lastComplete.startedAt)) / 1_000),
    ],
    ['size_bytes', 'Size of the newest complete backup.', ({ status }) => status?.lastComplete?.sizeBytes],
    [
      'locked_until_timestamp_seconds',
      'When the first lock on the retained backups ends, as read back from the bucket.',
      ({ status }) =>
        status?.lockedUntil === undefined ? undefined : Date.parse(status.lockedUntil) / 1_000,
    ],
    [
      'unlocked',
      'Whether the schedule has lockDays, but its backups are not locked until its next run.',
      (schedule) => findObjectLockProblem(schedule, nowMs) !== undefined,
    ],
  ];
}

function listDrillReadings(nowMs: number): readonly Reading<BackupSchedule>[] {
  const lastOf = ({ status }: BackupSchedule) => status?.drill?.lastRun;
  return [
    [
      'failed',
      "Whether the schedule's last drill failed.",
      (schedule) => lastOf(schedule)?.state === 'Failed',
    ],
    ['duration_seconds', 'Duration of the last drill.', (schedule) => lastOf(schedule)?.durationSeconds],
    [
      'age_seconds',
      'Time since the start of the last drill.',
      (schedule) => {
        const last = lastOf(schedule);
        return last && Math.round((nowMs - Date.parse(last.startedAt)) / 1_000);
      },
    ],
  ];
}

function describe<T extends KubernetesObject>(
  prefix: string,
  objects: readonly T[],
  label: string | undefined,
  readings: readonly Reading<T>[],
): readonly MetricFamily[] {
  const labelsOf = ({ metadata: { name, namespace } }: T) => ({
    ...(namespace === undefined ? {} : { namespace }),
    ...(label === undefined ? {} : { [label]: name }),
  });
  return readings.map(([name, help, read]) => ({
    name: `${prefix}_${name}`,
    type: 'gauge',
    help,
    samples: objects.map((object) => {
      const value = read(object);
      return [labelsOf(object), value === undefined ? undefined : Number(value)];
    }),
  }));
}
