import { memberSettings } from '../../api/defaults.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { Member } from '../../api/generated/member.ts';
import type { PlacementGroupSpec } from '../../api/generated/placement-group.ts';
import { compareText } from '../../base/compare-text.ts';
import { isDeleting } from '../finalizers.ts';
import { formatTruncatedNames } from '../in-use.ts';

/** The instances of a group on one member or in one failure domain, whichever is the group's scope. */
export interface OccupiedUnit {
  readonly name: string;
  readonly instances: readonly Instance[];
}

export interface GroupViolation {
  /** The fullest comes first. */
  readonly units: readonly OccupiedUnit[];
  /** The least number of moves that ends the violation. */
  readonly excess: number;
  readonly message: string;
}

const unitsShown = 3;

/** Compares where a group's instances are with its policy, whatever its rigor. An instance without a member breaks none. */
export function findGroupViolation(
  spec: PlacementGroupSpec,
  instances: readonly Instance[],
  getMember: (name: string) => Member | undefined,
): GroupViolation | undefined {
  const placed = instances.filter(
    ({ metadata, status }) => status?.member !== undefined && !isDeleting(metadata),
  );
  const units = [...Map.groupBy(placed, ({ status }) => unitOf(spec, status?.member ?? '', getMember))]
    .map(([name, those]) => ({ name, instances: those }))
    .toSorted((a, b) => b.instances.length - a.instances.length || compareText(a.name, b.name));
  const isSpread = spec.policy === 'spread';
  const excess = placed.length - (isSpread ? units.length : (units[0]?.instances.length ?? 0));
  if (excess === 0) return undefined;
  const scope = spec.scope === 'failureDomain' ? 'failure domain' : 'member';
  const offending = isSpread ? units.filter((unit) => unit.instances.length > 1) : units;
  const shown = offending.slice(0, unitsShown).map((unit) => {
    const names = unit.instances.map(({ metadata }) => metadata.name);
    return `${scope} ${unit.name} has ${formatTruncatedNames(names)}`;
  });
  const more = offending.length > unitsShown ? [`and ${offending.length - unitsShown} more`] : [];
  const problem = isSpread ? `instances share a ${scope}` : `instances use more than one ${scope}`;
  return { units, excess, message: `${problem}: ${[...shown, ...more].join('; ')}` };
}

/** Returns the member's name or its failure domain. */
export function unitOf(
  { scope }: PlacementGroupSpec,
  member: string,
  getMember: (name: string) => Member | undefined,
): string {
  const found = scope === 'failureDomain' ? getMember(member) : undefined;
  return found === undefined ? member : memberSettings(found.spec).failureDomain;
}
