import type { StoragePool, StoragePoolStatusMember } from '../../api/generated/storage-pool.ts';
import { formatMetrics } from './format-metrics.ts';

type Gauge = readonly [help: string, read: (part: StoragePoolStatusMember) => number | undefined];

const gauges: Readonly<Record<string, Gauge>> = {
  up: ['Whether the member can use the pool.', ({ state }) => Number(state === 'Created')],
  size_bytes: ["Size of the pool's underlying storage.", ({ totalBytes }) => totalBytes],
  used_bytes: ['Used space, rounded to one percent of the size.', ({ usedBytes }) => usedBytes],
  metadata_used_ratio: [
    "Used share of a thin pool's metadata.",
    ({ metadataPercent }) => (metadataPercent === undefined ? undefined : metadataPercent / 100),
  ],
  warnings: ["Number of warnings in the pool's status.", ({ warnings = [] }) => warnings.length],
};

/** Formats one member's pool metrics from its last reported status. A scrape does not touch any disk. */
export function formatPools(member: string, pools: readonly StoragePool[]): string {
  const parts = pools.flatMap(({ metadata, spec, status }) => {
    const part = status?.members?.find((one) => one.name === member);
    return part === undefined ? [] : [{ part, labels: { member, pool: metadata.name, driver: spec.driver } }];
  });
  return formatMetrics(
    Object.entries(gauges).map(([name, [help, read]]) => ({
      name: `muster_pool_${name}`,
      type: 'gauge',
      help,
      samples: parts.map(({ labels, part }) => [labels, read(part)]),
    })),
  );
}
