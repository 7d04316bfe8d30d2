import type { MatchResources, ResourceRule } from '../../api/access/admission-policy.ts';
import type { LabelSelector } from '../../api/builtin.ts';
import { matchesSelector, type Labels } from '../../api/label-selector.ts';
import { valueAt, type JsonObject } from '../../base/json-object.ts';
import type { PolicySubject } from './policy-subject.ts';

type Request = Pick<PolicySubject, 'kind' | 'operation' | 'place'>;

/** Whether the constraints of a policy, or those of a binding, select the write. Without rules, every resource matches. */
export function matchesResources(match: MatchResources | undefined, subject: PolicySubject): boolean {
  if (match === undefined) return true;
  const { namespaceSelector, objectSelector } = match;
  const { kind, object, oldObject, namespaceObject } = subject;
  if (!matchesRules(match, subject)) return false;
  const isNamespace = kind.group === '' && kind.plural === 'namespaces';
  const namespace = isNamespace ? (object ?? oldObject) : namespaceObject;
  if ((isNamespace || kind.namespaced) && !selects(namespaceSelector, namespace)) return false;
  return [object, oldObject].some((one) => one !== undefined && selects(objectSelector, one));
}

/** The part of a match that needs no object. */
export function matchesRules(match: MatchResources | undefined, request: Request): boolean {
  const { resourceRules = [], excludeResourceRules = [] } = match ?? {};
  const isMatched = (rule: ResourceRule): boolean => matchesRule(rule, request, match?.matchPolicy);
  return (
    !excludeResourceRules.some(isMatched) && (resourceRules.length === 0 || resourceRules.some(isMatched))
  );
}

export function selects(selector: LabelSelector | undefined, object: JsonObject | undefined): boolean {
  if ((selector?.matchLabels ?? selector?.matchExpressions) === undefined) return true;
  const labels = (valueAt(object, ['metadata', 'labels']) ?? {}) as Labels; // validated before admission
  // An empty list of values is the same as none.
  const matchExpressions = selector?.matchExpressions?.map(({ values = [], ...rest }) =>
    values.length === 0 ? rest : { ...rest, values },
  );
  return matchesSelector({ ...selector, matchExpressions } as Parameters<typeof matchesSelector>[0], labels); // its operators are validated
}

function matchesRule(rule: ResourceRule, { kind, operation, place }: Request, matchPolicy?: string): boolean {
  const { resourceNames = [] } = rule;
  return (
    matchesKind(rule, kind, matchPolicy) &&
    has(rule.operations, operation) &&
    (resourceNames.length === 0 || resourceNames.includes(place.name))
  );
}

export function matchesKind(rule: ResourceRule, kind: Request['kind'], matchPolicy = 'Equivalent'): boolean {
  const { scope = '*' } = rule;
  return (
    has(rule.resources, kind.plural) &&
    has(rule.apiGroups, kind.group) &&
    // The versions of a kind differ only in their name, because there is no conversion.
    (matchPolicy === 'Equivalent' || has(rule.apiVersions, kind.version)) &&
    (scope === '*' || (scope === 'Namespaced') === kind.namespaced)
  );
}

function has(list: readonly string[] | undefined, word: string): boolean {
  return list !== undefined && (list.includes(word) || list.includes('*'));
}
