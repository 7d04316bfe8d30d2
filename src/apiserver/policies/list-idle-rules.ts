// A rule that matches no kind would be accepted, and guard nothing.
import { admissionGroup, type MatchResources, type ResourceRule } from '../../api/access/admission-policy.ts';
import { musterGroup } from '../../api/meta.ts';
import { findClosestWord } from '../../base/suggest-valid-values.ts';
import type { ServedKind } from '../schema/served-kind.ts';
import { matchesKind } from './matches-resources.ts';

export interface IdleRule {
  /** Such as `resourceRules[0].resources[1]`. */
  readonly field: string;
  readonly resource: string;
  readonly problem: string;
  /** A CustomResourceDefinition can still give it a kind. */
  readonly mayMatchLater: boolean;
}

export function listIdleRules(
  match: MatchResources | undefined,
  served: readonly ServedKind[],
): readonly IdleRule[] {
  const kinds = served.filter(
    ({ group, isAbsent, view }) => isAbsent !== true && view === undefined && group !== admissionGroup,
  );
  return (match?.resourceRules ?? []).flatMap((rule, ruleIndex) =>
    (rule.resources ?? []).flatMap((resource, index) => {
      const own = { ...rule, resources: [resource] };
      if (kinds.some((kind) => matchesKind(own, kind, match?.matchPolicy))) return [];
      return {
        field: `resourceRules[${ruleIndex}].resources[${index}]`,
        resource,
        problem: `the rule matches no write, so it would have no effect; ${advise(resource, kinds)}`,
        mayMatchLater: mayGainKinds(rule),
      };
    }),
  );
}

const backingResources = new Map([
  ['deployments', 'instancesets'],
  ['nodes', 'members'],
  ['pods', 'instances'],
]);

function advise(resource: string, kinds: readonly ServedKind[]): string {
  const plurals = kinds.map(({ plural }) => plural);
  const meant = backingResources.get(resource) ?? findClosestWord(resource, plurals);
  const kind = kinds.find(({ plural }) => plural === meant);
  if (kind === undefined) return '"kubectl api-resources" lists the resources and their groups';
  const scope = kind.namespaced ? 'Namespaced' : 'Cluster';
  return `write apiGroups: ["${kind.group}"], apiVersions: [${kind.version}] and resources: [${kind.plural}], whose scope is ${scope}`;
}

function mayGainKinds({ apiGroups = [] }: ResourceRule): boolean {
  return apiGroups.some(
    (group) => group === '*' || (group.includes('.') && group !== musterGroup && !group.endsWith('.k8s.io')),
  );
}
