import { bootSettings, rebalancingSettings } from '../../../src/api/defaults.ts';
import type { DisruptionBudget } from '../../../src/api/generated/disruption-budget.ts';
import type { Instance } from '../../../src/api/generated/instance.ts';
import type { Member } from '../../../src/api/generated/member.ts';
import { evacuationMode } from '../../../src/api/placement/evacuation.ts';
import type { InstancePlanEntry } from '../../../src/reconcilers/maintenance/plan.ts';
import type { RebalanceDeps } from '../../../src/reconcilers/maintenance/rebalance.ts';
import { buildCondition, buildInstance, type Differences } from '../build-objects.ts';

/** Runs on member a unless something else is said. */
export function buildRunning(name: string, { status, ...differences }: Differences<Instance> = {}): Instance {
  const conditions = [buildCondition('Ready')];
  return buildInstance(name, {
    ...differences,
    status: { member: 'a', epoch: 1, state: 'Running', pid: 7, conditions, ...status },
  });
}

export function buildBudget(spec: Partial<DisruptionBudget['spec']>) {
  return { apiVersion: '', kind: '', metadata: { name: 'few' }, spec: { selector: {}, ...spec }, status: {} };
}

/** Members have 10 CPUs, and so much memory that it does not count. Placement takes the first that it may, or else b. */
export function buildMaintenanceDeps(
  members: readonly Member[],
  instances: readonly Instance[],
  others: Partial<RebalanceDeps> = {},
): RebalanceDeps {
  return {
    getMember: (name) => members.find(({ metadata }) => metadata.name === name),
    listMembers: () => members,
    instancesOn: (member) => instances.filter(({ status }) => status?.member === member),
    instancesFrom: (member) => instances.filter(({ status }) => status?.evacuation?.from === member),
    listStranded: () => [],
    instancesIn: () => instances,
    budgetsIn: () => [],
    forwardsIn: () => [],
    devicesOf: ({ spec }) => new Map(Object.entries(spec.devices ?? {})),
    bootOf: ({ spec }) => bootSettings(spec.boot ?? {}),
    startBlockerOf: () => undefined,
    modeOf: (instance) => evacuationMode(instance, () => undefined),
    findPlace: (_instance, { member, among }) => ({
      kind: 'found',
      member: member ?? among?.[0] ?? 'b',
      message: '',
    }),
    rebalancing: () => rebalancingSettings(),
    reservedBy: ({ spec }) => ({ cpus: spec.resources?.cpus ?? 0, memoryBytes: 0 }),
    copiedBytesOf: () => 0,
    listShared: () => [],
    movesLive: ({ spec }) => spec.migration?.stateful === true,
    allocatableOf: () => ({ cpus: 10, memoryBytes: Infinity }),
    listGroups: () => [],
    instancesOfGroup: ({ metadata }) =>
      instances.filter(({ spec }) => spec.placement?.placementGroup === metadata.name),
    nowMs: () => Date.parse('2026-01-01T12:00:00Z'),
    ...others,
  };
}

export const nowhere: Partial<RebalanceDeps> = {
  findPlace: () => ({ kind: 'none', reason: '', message: 'no room' }),
};

export function describeEntries(entries: readonly InstancePlanEntry[]): string {
  return entries
    .map(({ stage, action, to, change, message }) =>
      [stage, action, to, change?.move?.cold && 'cold', message && `(${message})`].filter(Boolean).join(' '),
    )
    .join('; ');
}
