import {
  findViolations,
  isMemberInGroups,
  describeViolation,
  type RestrictionContext,
  type Violation,
} from '../../api/access/restriction.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { Restriction } from '../../api/generated/restriction.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { compareText } from '../../base/compare-text.ts';
import type { Draft } from '../draft.ts';
import { formatTruncatedNames } from '../in-use.ts';
import type { Step } from '../step.ts';

export interface ComplianceDeps extends Omit<RestrictionContext, 'allowed'> {
  /** Returns the namespace's objects whose spec is still acted on. A completed snapshot is not among them. */
  readonly listObjects: () => readonly KubernetesObject[];
}

const maxListed = 100;

/** Reports the violations by objects that predate the Restriction or its tightening. It does not change those objects. */
export const complianceStep: Step<Draft<Restriction>, ComplianceDeps> = {
  condition: 'Compliant',
  run({ spec: allowed, status }, { listObjects, ...lookups }) {
    const evaluate = { allowed, ...lookups };
    const found = listObjects()
      .toSorted((a, b) => compareText(a.kind, b.kind) || compareText(a.metadata.name, b.metadata.name))
      .flatMap((object) =>
        [...findViolations(object, evaluate), ...evaluatePlace(object, evaluate)].map((violation) => ({
          kind: object.kind,
          name: object.metadata.name,
          violation,
        })),
      );
    status.violationCount = found.length;
    status.violations = found.slice(0, maxListed).map(({ kind, name, violation }) => ({
      kind,
      name,
      rule: violation.rule,
      message: describeViolation(violation, allowed),
    }));
    if (found.length === 0) return { kind: 'settled', message: 'nothing violates it' };
    const names = new Set(found.map(({ kind, name }) => `${kind} ${name}`));
    const message = `violated by ${formatTruncatedNames([...names])}`;
    return { kind: 'settled', status: 'False', reason: 'Violated', message };
  },
};

function evaluatePlace(
  object: KubernetesObject,
  { allowed, getMember }: RestrictionContext,
): readonly Violation[] {
  const member = (object as Partial<Instance>).status?.member; // a volume has the same field
  return member === undefined || isMemberInGroups(getMember(member), allowed.clusterGroups)
    ? []
    : [{ rule: 'clusterGroups', asked: `its placement on member ${member}` }];
}
