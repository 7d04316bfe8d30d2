import { type JsonObject, asObject, asText, asTexts, isJsonObject } from '../../base/json-object.ts';
import type { LabelRequirement, LabelSelector } from '../selectors/label-selector.ts';
import type { PolicyRule } from './policy-rule.ts';

export interface Subject {
  readonly kind: string;
  readonly name: string;
  readonly namespace: string;
}

export interface RoleReference {
  readonly kind: string;
  readonly name: string;
}

export interface Role {
  readonly labels: Readonly<Record<string, string>>;
  readonly rules: readonly PolicyRule[];
  /** The role also has the rules of every ClusterRole that one of these selectors matches. */
  readonly aggregates: readonly LabelSelector[];
}

export interface Binding {
  readonly name: string;
  readonly subjects: readonly Subject[];
  readonly role: RoleReference;
}

export function parseRole(object: JsonObject): Role {
  const { clusterRoleSelectors } = asObject(object['aggregationRule']);
  return {
    labels: asObject(asObject(object['metadata'])['labels']) as Record<string, string>,
    rules: objectsIn(object['rules']).map(parseRule),
    aggregates: objectsIn(clusterRoleSelectors).map(parseSelector),
  };
}

const operators = { In: 'in', NotIn: 'notin', Exists: 'exists', DoesNotExist: '!' } as const;

function parseSelector(selector: JsonObject): LabelSelector {
  const labels = Object.entries(asObject(selector['matchLabels']));
  return [
    ...labels.map(([key, value]): LabelRequirement => ({ key, operator: 'in', values: asTexts([value]) })),
    ...objectsIn(selector['matchExpressions']).map((expression): LabelRequirement => {
      const name = asText(expression['operator']);
      // An unknown operator matches nothing, so that it grants nothing.
      if (!Object.hasOwn(operators, name)) return { key: '', operator: 'in', values: [] };
      const operator = operators[name as keyof typeof operators];
      return { key: asText(expression['key']), operator, values: asTexts(expression['values']) };
    }),
  ];
}

export function parseRule(rule: JsonObject): PolicyRule {
  return {
    verbs: asTexts(rule['verbs']),
    apiGroups: asTexts(rule['apiGroups']),
    resources: asTexts(rule['resources']),
    resourceNames: asTexts(rule['resourceNames']),
    nonResourceURLs: asTexts(rule['nonResourceURLs']),
  };
}

export function parseBinding(object: JsonObject): Binding {
  return {
    name: asText(asObject(object['metadata'])['name']),
    subjects: objectsIn(object['subjects']).map((subject) => ({
      kind: asText(subject['kind']),
      name: asText(subject['name']),
      namespace: asText(subject['namespace']),
    })),
    role: parseRoleReference(object),
  };
}

export function parseRoleReference(binding: JsonObject): RoleReference {
  const reference = asObject(binding['roleRef']);
  return { kind: asText(reference['kind']), name: asText(reference['name']) };
}

function objectsIn(value: unknown): JsonObject[] {
  return Array.isArray(value) ? value.filter(isJsonObject) : [];
}
