import { instanceType, memberSettings } from '../../api/defaults.ts';
import type { ClusterPlacement } from '../../api/generated/cluster.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { Member } from '../../api/generated/member.ts';
import { defaultNamespace } from '../../api/names.ts';
import { allocatableOf } from '../../api/placement/allocatable.ts';
import type { ResourceDemand } from '../../api/placement/demand.ts';
import type {
  CompileExpression,
  PlacementReason,
  ProgramInput,
} from '../../api/placement/placement-program.ts';
import { labelsOfMember, type Host } from './ledger.ts';
import type { Filter, Rules, Score } from './filter-hosts.ts';

export type PlacementExpressions = (
  instance: Instance,
  demand: ResourceDemand,
  reason: PlacementReason,
) => Rules;

const longestProblem = 200;

/**
 * Compiles the administrator's expressions. An error in a filter excludes the member, and an error in a score ranks it last.
 */
export function compilePlacementExpressions(
  { filters = [], scores = [] }: ClusterPlacement,
  compile: CompileExpression,
): PlacementExpressions {
  const checks = filters.map(({ name, expression }) => ({ name, run: compile(expression, 'filter') }));
  const ratings = scores.map(({ name, expression }) => ({ name, run: compile(expression, 'score') }));
  return ({ metadata, spec }, { cpus, memoryBytes }, reason) => {
    const { namespace: project = defaultNamespace, labels = {} } = metadata;
    const instance = {
      name: metadata.name,
      project,
      type: instanceType(spec),
      image: spec.image ?? '',
      labels,
      cpus,
      memoryBytes,
    };
    const inputFor = (host: Host): ProgramInput => ({ reason, instance, member: describeHost(host) });
    return {
      filters: checks.map(({ name, run }): Filter => (host) => {
        const result = run(inputFor(host));
        if (typeof result === 'object')
          return `cannot be evaluated by the cluster's filter ${name}: ${result.problem.slice(0, longestProblem)}`;
        return result === 1 ? undefined : `is refused by the cluster's filter ${name}`;
      }),
      scores: ratings.map(({ name, run }): Score => ({
        against: `ranks lower by the cluster's score ${name}`,
        cost(host) {
          const result = run(inputFor(host));
          return typeof result === 'object' ? Infinity : -result;
        },
      })),
    };
  };
}

function describeHost({
  name,
  labels,
  member,
  cpus,
  memoryBytes,
  instanceCount,
  reserved,
}: Host): ProgramInput['member'] {
  const { cpus: reservedCpus, memoryBytes: reservedMemoryBytes } = reserved;
  const { groups } = memberSettings(member.spec);
  return { name, labels, groups, instanceCount, cpus, memoryBytes, reservedCpus, reservedMemoryBytes };
}

/** Returns the member as an expression would see it without any instances. */
export function describeIdleMember(member: Member): ProgramInput['member'] {
  const { cpus, memoryBytes } = allocatableOf(member);
  const { groups } = memberSettings(member.spec);
  const load = { instanceCount: 0, reservedCpus: 0, reservedMemoryBytes: 0 };
  return { name: member.metadata.name, labels: labelsOfMember(member), groups, cpus, memoryBytes, ...load };
}
