import { totalmem } from 'node:os';
import type { DiskSpace } from '../../api/storage/disk-space.ts';
import type { InstanceUsage, Traffic } from '../../hostagent/instance/driver.ts';
import type { HostUsage } from '../../hostagent/instance/usage/usage-meter.ts';
import { formatMetrics, type MetricFamily } from './format-metrics.ts';

type Sample = readonly [value: number, device?: string];

interface Family extends Omit<MetricFamily, 'samples'> {
  readonly samples: (instance: InstanceUsage) => readonly Sample[];
}

const traffic = (direction: 'received' | 'sent', figure: keyof Traffic): Family['samples'] => {
  return ({ interfaces }) =>
    Object.entries(interfaces).map(([name, usage]) => [usage[direction][figure], name]);
};
const directions = { receive: 'received', transmit: 'sent' } as const;
const figures = { bytes: 'bytes', packets: 'packets', errs: 'errors', drop: 'dropped' } as const;

/** The metric families. Their names are those of LXD's metrics, without the prefix. */
const families: readonly Family[] = [
  {
    name: 'cpu_seconds_total',
    type: 'counter',
    help: 'CPU time.',
    samples: ({ cpuSeconds }) => [[cpuSeconds]],
  },
  {
    name: 'memory_MemTotal_bytes',
    type: 'gauge',
    help: 'Memory limit.',
    samples: (instance) => [[memoryOf(instance)]],
  },
  {
    name: 'memory_MemAvailable_bytes',
    type: 'gauge',
    help: 'Memory still available.',
    samples: (instance) => [[memoryOf(instance) - instance.memoryBytes]],
  },
  {
    name: 'disk_read_bytes_total',
    type: 'counter',
    help: 'Bytes read from disks.',
    samples: ({ disk }) => [[disk.readBytes]],
  },
  {
    name: 'disk_written_bytes_total',
    type: 'counter',
    help: 'Bytes written to disks.',
    samples: ({ disk }) => [[disk.writtenBytes]],
  },
  {
    name: 'procs_total',
    type: 'gauge',
    help: 'Processes and threads.',
    samples: ({ processCount }) => [[processCount]],
  },
  ...Object.entries(directions).flatMap(([word, direction]) =>
    Object.entries(figures).map(([unit, figure]): Family => {
      const name = `network_${word}_${unit}_total`;
      return {
        name,
        type: 'counter',
        help: `Network: ${figure} ${direction}.`,
        samples: traffic(direction, figure),
      };
    }),
  ),
];

const spaceGauges: Readonly<Record<string, readonly [help: string, read: (space: DiskSpace) => number]>> = {
  size: ['Size of the root disk or volume.', ({ sizeBytes }) => sizeBytes],
  free: [
    'Free space on the root disk or volume.',
    ({ sizeBytes, usedBytes }) => Math.max(0, sizeBytes - usedBytes),
  ],
  avail: [
    'Space on the root disk or volume that is available for writes.',
    ({ availableBytes }) => availableBytes,
  ],
};

const memoryCounters = {
  lxd_memory_OOM_kills_total: ['Processes that the OOM killer has ended.', 'oomKills'],
  muster_instance_memory_stall_seconds_total: [
    'Time for which all processes have waited for memory.',
    'memoryStallSeconds',
  ],
} as const;

function memoryOf({ memoryLimitBytes = Infinity }: InstanceUsage): number {
  return Math.min(memoryLimitBytes, totalmem());
}

interface Measured {
  readonly labels: Readonly<Record<string, string>>;
  readonly usage: InstanceUsage;
}

/** Formats the usage metrics of one member and its instances. */
export function formatUsage(member: string, all: HostUsage | undefined): string {
  if (all === undefined) return '';
  const instances = Object.values(all.instances).map((usage) => ({
    labels: { name: usage.name, project: usage.namespace, type: usage.type },
    usage,
  }));
  const host = { labels: { member }, usage: all.host };
  const spaces = Object.entries(spaceGauges).map(([name, [help, read]]): MetricFamily => ({
    name: `lxd_filesystem_${name}_bytes`,
    type: 'gauge',
    help,
    samples: instances.flatMap(({ labels, usage: { space, volumes } }) =>
      Object.entries({ '/': space, ...volumes }).map(
        ([mountpoint, one]) => [{ ...labels, mountpoint }, one && read(one)] as const,
      ),
    ),
  }));
  const counters = Object.entries(memoryCounters).map(([name, [help, field]]): MetricFamily => ({
    name,
    type: 'counter',
    help,
    samples: instances.map(({ labels, usage }) => [labels, usage[field]]),
  }));
  return formatMetrics([
    ...measure('lxd', instances),
    ...spaces,
    ...counters,
    ...measure('muster_member', [host]),
  ]);
}

function measure(prefix: string, measured: readonly Measured[]): readonly MetricFamily[] {
  return families.map(({ name, samples, ...family }) => ({
    ...family,
    name: `${prefix}_${name}`,
    samples: measured.flatMap(({ labels, usage }) =>
      samples(usage).map(
        ([value, device]) => [device === undefined ? labels : { ...labels, device }, value] as const,
      ),
    ),
  }));
}
