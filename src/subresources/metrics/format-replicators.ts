import { findCondition } from '../../api/conditions.ts';
import type { Replicator, ReplicatorStatus } from '../../api/generated/replicator.ts';
import { formatMetrics } from './format-metrics.ts';

type Gauge = readonly [help: string, read: (status: ReplicatorStatus, nowMs: number) => number | undefined];

const gauges: Readonly<Record<string, Gauge>> = {
  lag_seconds: [
    'Age of the oldest copy. Absent while something has no copy.',
    ({ copiedAt }, nowMs) =>
      copiedAt === undefined ? undefined : Math.round((nowMs - Date.parse(copiedAt)) / 1_000),
  ],
  lagging: [
    'Whether a copy is older than allowed.',
    (status) => Number(findCondition(status, 'Fresh')?.status === 'False'),
  ],
  failed: ['Whether the last run failed.', ({ lastRunStatus }) => Number(lastRunStatus === 'Failed')],
};

/** Formats the metrics of Replicators. Every member reports the same values. */
export function formatReplicators(replicators: readonly Replicator[], nowMs: number): string {
  return formatMetrics(
    Object.entries(gauges).map(([name, [help, read]]) => ({
      name: `muster_replicator_${name}`,
      type: 'gauge',
      help,
      samples: replicators.map(({ metadata, spec, status = {} }) => [
        { namespace: metadata.namespace ?? '', name: metadata.name, cluster: spec.cluster },
        read(status, nowMs),
      ]),
    })),
  );
}
