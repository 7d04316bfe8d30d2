import { isDeepStrictEqual } from 'node:util';
import type { StatusCause } from '../../../api/api-error.ts';
import { fieldCause } from '../field-cause.ts';
import { type JsonObject, asObject, asText, isJsonObject } from '../../../base/json-object.ts';
import type { ServedKind } from '../served-kind.ts';
import { builtInKind } from './built-in-kind.ts';
import { asAtomic, field, labelSelectorSchema, resourceSchema } from './schema-parts.ts';

const group = 'rbac.authorization.k8s.io';

const rule = field.object('A rule that allows verbs on resources.', {
  'verbs!': field.texts('Allowed verbs: get, list, watch, create, update, patch, delete, ..., or * for all.'),
  apiGroups: field.texts('The groups of the resources; "" is the core group, * is all.'),
  resources: field.texts('The resources, as plural or plural/sub-resource; * is all.'),
  resourceNames: field.texts('Limits the rule to objects of these names.'),
  nonResourceURLs: field.texts('Non-resource paths, in a ClusterRole only; a final * matches any suffix.'),
});
const rules = {
  ...field.list('The rules. They only allow; there are no deny rules.', rule),
  nullable: true,
};
const subjects = field.list(
  'The subjects that get the role.',
  field.object('A user, a group or a service account.', {
    'kind!': field.text('User, Group or ServiceAccount.'),
    apiGroup: field.text('rbac.authorization.k8s.io for users and groups, empty for service accounts.'),
    'name!': field.text('Name of the user, the group or the service account.'),
    namespace: field.text('Namespace of the service account.'),
  }),
);
const roleRef = asAtomic(
  field.object('The role to grant; it cannot be changed.', {
    apiGroup: field.text('Always rbac.authorization.k8s.io.'),
    'kind!': field.text('Role or ClusterRole.'),
    'name!': field.text('Name of the role.'),
  }),
);

export const rbacKinds: readonly ServedKind[] = [
  builtInKind({
    group,
    kind: 'Role',
    nameRule: 'path-segment',
    schema: resourceSchema('Permissions in one namespace.', { rules }),
    validateMore: (object) => checkRules(object, true),
  }),
  builtInKind({
    group,
    kind: 'ClusterRole',
    nameRule: 'path-segment',
    namespaced: false,
    schema: resourceSchema('Permissions in the whole cluster, or in the namespace of a RoleBinding.', {
      rules,
      aggregationRule: field.object('Builds the rules from other ClusterRoles.', {
        clusterRoleSelectors: field.list(
          'Label selectors for the ClusterRoles to aggregate.',
          labelSelectorSchema,
        ),
      }),
    }),
    validateMore: (object) => checkRules(object, false),
  }),
  builtInKind({
    group,
    kind: 'RoleBinding',
    nameRule: 'path-segment',
    schema: resourceSchema('Grants a role in one namespace.', { subjects, 'roleRef!': roleRef }),
    prepare: fillApiGroups,
    validateMore: (object, stored) => checkBinding(object, stored, ['Role', 'ClusterRole']),
  }),
  builtInKind({
    group,
    kind: 'ClusterRoleBinding',
    nameRule: 'path-segment',
    namespaced: false,
    schema: resourceSchema('Grants a ClusterRole in the whole cluster.', {
      subjects,
      'roleRef!': roleRef,
    }),
    prepare: fillApiGroups,
    validateMore: (object, stored) => checkBinding(object, stored, ['ClusterRole']),
  }),
];

/** Fills in the `apiGroup` of role references and subjects, which clients may omit. */
function fillApiGroups(object: JsonObject): JsonObject {
  const { roleRef: reference, subjects: bound } = object;
  const fill = (named: unknown): unknown =>
    isJsonObject(named) && named['kind'] !== 'ServiceAccount'
      ? { ...named, apiGroup: asText(named['apiGroup']) || group }
      : named;
  return {
    ...object,
    ...(isJsonObject(reference) ? { roleRef: fill(reference) } : {}),
    ...(Array.isArray(bound) ? { subjects: bound.map(fill) } : {}),
  };
}

function* checkRules({ rules: listed }: JsonObject, isNamespaced: boolean): Generator<StatusCause> {
  for (const [index, entry] of (Array.isArray(listed) ? listed : []).entries()) {
    yield* checkRule(asObject(entry), `rules[${index}]`, isNamespaced);
  }
}

function* checkRule(entry: JsonObject, path: string, isNamespaced: boolean): Generator<StatusCause> {
  const { verbs, apiGroups, resources, nonResourceURLs: urls } = entry;
  if (isEmpty(verbs)) yield fieldCause.required(`${path}.verbs`, 'verbs must contain at least one value');
  if (!isEmpty(urls)) {
    const detail = 'namespaced rules cannot apply to non-resource URLs';
    if (isNamespaced) yield fieldCause.invalid(`${path}.nonResourceURLs`, urls, detail);
    return;
  }
  if (isEmpty(apiGroups)) {
    yield fieldCause.required(`${path}.apiGroups`, 'resource rules must supply at least one api group');
  }
  if (isEmpty(resources)) {
    yield fieldCause.required(`${path}.resources`, 'resource rules must supply at least one resource');
  }
}

function* checkBinding(
  { roleRef: reference, subjects: bound }: JsonObject,
  stored: JsonObject | undefined,
  kinds: readonly string[],
): Generator<StatusCause> {
  if (stored !== undefined && !isDeepStrictEqual(stored['roleRef'], reference)) {
    yield fieldCause.invalid('roleRef', reference, 'cannot change roleRef');
  }
  const { apiGroup, kind, name } = asObject(reference);
  if (apiGroup !== group) yield fieldCause.notSupported('roleRef.apiGroup', apiGroup, [group]);
  if (!kinds.includes(asText(kind))) yield fieldCause.notSupported('roleRef.kind', kind, kinds);
  if (asText(name) === '') yield fieldCause.required('roleRef.name');
  for (const [index, subject] of (Array.isArray(bound) ? bound : []).entries()) {
    yield* checkSubject(asObject(subject), `subjects[${index}]`);
  }
}

function* checkSubject(subject: JsonObject, path: string): Generator<StatusCause> {
  const { kind, name, namespace, apiGroup } = subject;
  const kinds = ['ServiceAccount', 'User', 'Group'];
  const isAccount = kind === 'ServiceAccount';
  const wanted = isAccount ? '' : group;
  if (asText(name) === '') yield fieldCause.required(`${path}.name`);
  if (!kinds.includes(asText(kind))) yield fieldCause.notSupported(`${path}.kind`, kind, kinds);
  if (asText(apiGroup) !== wanted) yield fieldCause.notSupported(`${path}.apiGroup`, apiGroup, [wanted]);
  if (isAccount && asText(namespace) === '') yield fieldCause.required(`${path}.namespace`);
}

function isEmpty(value: unknown): boolean {
  return !Array.isArray(value) || value.length === 0;
}
