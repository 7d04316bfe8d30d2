import type { StoragePool, StoragePoolStatusMember } from '../api/generated/storage-pool.ts';

type Gauge = readonly [help: string, read: (part: StoragePoolStatusMember) => number | undefined];

const gauges: Readonly<Record<string, Gauge>> = {
  up: ['Whether the member can use the pool.', ({ state }) => Number(state === 'Created')],
  size_bytes: ['The size of what it lies on.', ({ totalBytes }) => totalBytes],
  used_bytes: ['How much of that is taken, to a hundredth of the size.', ({ usedBytes }) => usedBytes],
  metadata_used_ratio: [
    "How much of a thin pool's metadata is taken.",
    ({ metadataPercent }) => (metadataPercent === undefined ? undefined : metadataPercent / 100),
  ],
  warnings: ['How many warnings its status has.', ({ warnings = [] }) => warnings.length],
};

/** One member's parts of the pools, as it has last told them, in Prometheus' form. A scrape asks no disk. */
export function formatPools(member: string, pools: readonly StoragePool[]): string {
  return Object.entries(gauges)
    .flatMap(([name, [help, read]]) => [
      `# HELP muster_pool_${name} ${help}\n`,
      `# TYPE muster_pool_${name} gauge\n`,
      ...pools.flatMap(({ metadata, spec, status }) => {
        const part = status?.members?.find((one) => one.name === member);
        const value = part && read(part);
        const labels = `member="${member}",pool="${metadata.name}",driver="${spec.driver}"`;
        return value === undefined ? [] : [`muster_pool_${name}{${labels}} ${value}\n`];
      }),
    ])
    .join('');
}
