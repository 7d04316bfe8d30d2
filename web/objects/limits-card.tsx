import type { RestrictionSpec } from '../../src/api/generated/restriction.ts';
import { asObject, valueAt } from '../../src/base/json-object.ts';
import { readLimits, type Limits } from '../api/limits.ts';
import { formatValue, spellOut } from '../model/words.ts';
import { Card, Facts } from '../widgets/parts.tsx';

type Fact = readonly [string, string];

const flags = {
  privileged: 'privileged containers',
  nesting: 'nesting',
  lowLevel: 'low-level settings',
  interception: 'system call interception',
  hostPaths: 'host paths',
  targets: 'choosing a member',
  snapshots: 'snapshots',
  backups: 'exports and publishing',
  standby: 'standby copies',
} as const;
const lists = {
  pools: 'Pools',
  networks: 'Networks',
  devices: 'Devices',
  clusterGroups: 'Cluster groups',
} as const;

/** Shows nothing for a namespace without limits. */
export function LimitsCard({ namespace }: { readonly namespace: string | undefined }) {
  const { quotas, defaults, maxima, allowed } = readLimits(namespace);
  const facts: readonly Fact[] = [
    ...quotas.flatMap(describeQuota),
    ['Default for an instance', describeAmounts(defaults)],
    ['Maximum for an instance', describeAmounts(maxima)],
    ...describeRestrictions(allowed),
  ];
  if (facts.every(([, text]) => text === '')) return null;
  return (
    <Card title={`Limits of ${namespace ?? ''}`}>
      <Facts facts={facts} />
    </Card>
  );
}

/** A key is such as `count/instances.muster.dev`, `limits.cpu` or `muster.dev/addresses`. */
function describeQuota(quota: Limits['quotas'][number]): readonly Fact[] {
  return Object.entries(asObject(valueAt(quota, ['spec', 'hard']))).map(([key, hard]) => [
    `${spellOut(key.replace(/^(count\/|limits\.|requests\.|muster\.dev\/)|\.muster\.dev$/g, '').replaceAll('-', ' '))} quota`,
    `${formatValue(valueAt(quota, ['status', 'used', key])) || '0'} of ${formatValue(hard)} used`,
  ]);
}

function describeAmounts({ cpu, memory }: Limits['defaults']): string {
  return [cpu && `${cpu} CPU`, memory && `${memory} of memory`].filter(Boolean).join(', ');
}

function describeRestrictions(allowed: readonly RestrictionSpec[]): readonly Fact[] {
  const all: readonly Readonly<Record<string, unknown>>[] = allowed.map((one) => ({ ...one }));
  const forbidden = Object.entries(flags).filter(([flag]) => all.some((one) => one[flag] !== true));
  const intervals = allowed.flatMap(({ standbyEverySeconds }) => standbyEverySeconds ?? []);
  const lifetimes = allowed.flatMap(({ maxLifetimeSeconds }) => maxLifetimeSeconds ?? []);
  return [
    ...Object.entries(lists).map(([field, label]): Fact => {
      const [first, ...others] = all.map((one) => one[field]).filter(Array.isArray);
      const common = first?.filter((name) => others.every((other) => other.includes(name)));
      return [`${label} allowed`, common === undefined ? '' : common.join(', ') || 'None'];
    }),
    ['Standby copies', intervals.length === 0 ? '' : `At most every ${Math.max(...intervals)} s`],
    ['Lifetime', lifetimes.length === 0 ? '' : `At most ${Math.min(...lifetimes)} s`],
    ['Not allowed', forbidden.map(([, words]) => words).join(', ')],
  ];
}
