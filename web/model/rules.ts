import type { Rule } from '../../src/api/access/permissions.ts';
import { groupOf, type AnyResource } from './kinds.ts';

export interface Right {
  readonly verb: string;
  readonly resource: Pick<AnyResource, 'apiVersion' | 'namespaced' | 'plural'>;
  readonly subresource?: string | undefined;
  readonly namespace?: string | undefined;
  readonly name?: string | undefined;
}

/** Evaluates rules as RBAC does. The API is authoritative; this only avoids offering a button that would fail. */
export function allows(rules: readonly Rule[], { verb, resource, subresource, name = '' }: Right): boolean {
  const words =
    subresource === undefined ? [resource.plural] : [`${resource.plural}/${subresource}`, `*/${subresource}`];
  const has = (list: readonly string[] = [], ...wanted: string[]): boolean =>
    list.some((one) => one === '*' || wanted.includes(one));
  return rules.some(
    ({ verbs, apiGroups, resources, resourceNames = [] }) =>
      has(verbs, verb) &&
      has(apiGroups, groupOf(resource)) &&
      has(resources, ...words) &&
      (resourceNames.length === 0 || resourceNames.includes(name)),
  );
}

export function describeLack({ verb, resource, subresource, namespace }: Right): string {
  const what = subresource === undefined ? resource.plural : `${resource.plural}/${subresource}`;
  const where = resource.namespaced && namespace !== undefined ? ` in namespace ${namespace}` : '';
  return `You do not have permission to ${verb} ${what}${where}.`;
}
