import { findCondition } from '../api/conditions.ts';
import type { Replicator, ReplicatorStatus } from '../api/generated/replicator.ts';

type Gauge = readonly [help: string, read: (status: ReplicatorStatus, nowMs: number) => number | undefined];

const gauges: Readonly<Record<string, Gauge>> = {
  lag_seconds: [
    'How old the oldest copy is. Absent while something has none.',
    ({ copiedAt }, nowMs) =>
      copiedAt === undefined ? undefined : Math.round((nowMs - Date.parse(copiedAt)) / 1_000),
  ],
  lagging: [
    'Whether a copy is older than it may be.',
    (status) => Number(findCondition(status, 'Fresh')?.status === 'False'),
  ],
  failed: ['Whether its last run has failed.', ({ lastRunStatus }) => Number(lastRunStatus === 'Failed')],
};

/** In Prometheus' form. Every member says the same. */
export function formatReplicators(replicators: readonly Replicator[], nowMs: number): string {
  return Object.entries(gauges)
    .flatMap(([name, [help, read]]) => [
      `# HELP muster_replicator_${name} ${help}\n`,
      `# TYPE muster_replicator_${name} gauge\n`,
      ...replicators.flatMap(({ metadata, spec, status = {} }) => {
        const value = read(status, nowMs);
        const labels = `namespace="${metadata.namespace ?? ''}",name="${metadata.name}",cluster="${spec.cluster}"`;
        return value === undefined ? [] : [`muster_replicator_${name}{${labels}} ${value}\n`];
      }),
    ])
    .join('');
}
