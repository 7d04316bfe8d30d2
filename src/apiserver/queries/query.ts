import { policyViolations } from '../../api/access/admission-policy.ts';
import { auditEvents } from '../../api/access/audit.ts';
import { permissions } from '../../api/access/permissions.ts';
import { apiError } from '../../api/api-error.ts';
import { usages } from '../../api/cluster/usage-sample.ts';
import { musterGroup } from '../../api/meta.ts';
import { plans } from '../../api/plan.ts';
import type { User } from '../authn/user.ts';
import type { KindRegistry } from '../registry/kind-registry.ts';

/** Serves a list that is computed instead of stored. RBAC treats it like any other list. */
export type Query = (question: QueryRequest) => object | Promise<object>;

export interface QueryRequest {
  readonly user: User;
  /** Absent for the whole cluster. */
  readonly namespace: string | undefined;
  readonly parameters: URLSearchParams;
  readonly signal: AbortSignal;
}

interface NamedResource {
  readonly group: string;
  readonly resource: string;
  readonly isNamespaced: boolean;
}

/** The resources that RBAC rules can name although no kind is stored for them. */
const unstored: readonly NamedResource[] = [
  ...[auditEvents, permissions, plans, policyViolations, usages].map(({ plural }) => ({
    group: musterGroup,
    resource: plural,
    isNamespaced: plural !== plans.plural,
  })),
  ...['users', 'groups'].map((resource) => ({ group: '', resource, isNamespaced: false })),
];

/**
 * Accepts any name that kubectl does. Throws on an unknown name, because an empty result for a typo would look trustworthy.
 */
export function findResource(registry: KindRegistry, word: string): NamedResource {
  const [name = '', ...rest] = word.toLowerCase().split('.');
  const isOfGroup = ({ group }: { readonly group: string }): boolean =>
    rest.length === 0 || rest.join('.') === group;
  const served = registry
    .list()
    .map((kind) => kind.served)
    .find((kind) => isOfGroup(kind) && [kind.plural, kind.singular, ...kind.shortNames].includes(name));
  const found =
    served === undefined
      ? unstored.find((one) => isOfGroup(one) && one.resource === name)
      : { group: served.group, resource: served.plural, isNamespaced: served.namespaced };
  if (found !== undefined) return found;
  throw apiError('BadRequest', `unknown kind "${word}"; "kubectl api-resources" lists them`);
}

const knownVerbs = [
  ...['get', 'list', 'watch', 'create', 'update', 'patch', 'delete', 'deletecollection'],
  ...['bind', 'escalate', 'impersonate', 'restore', 'use', 'post', 'put'],
];

export function checkVerb(verb: string): string {
  if (knownVerbs.includes(verb)) return verb;
  throw apiError('BadRequest', `unknown verb "${verb}"; use one of ${knownVerbs.join(', ')}`);
}
