import type { ServedKind } from '../served-kind.ts';
import { builtInKind } from './built-in-kind.ts';
import { type Fields, field, resourceSchema } from './schema-parts.ts';

const authorization = { group: 'authorization.k8s.io', namespaced: false };
const authentication = { group: 'authentication.k8s.io', namespaced: false };

const resourceAttributes = field.object('A request for a resource.', {
  namespace: field.text('The namespace; empty for all, and for cluster-scoped kinds.'),
  verb: field.text('get, list, watch, create, update, patch, delete, ...'),
  group: field.text('The group of the resource; * is all.'),
  version: field.text('The version of the resource; * is all.'),
  resource: field.text('The plural of the kind; * is all.'),
  subresource: field.text('The sub-resource, if any.'),
  name: field.text('The name of the object; empty is all.'),
  fieldSelector: field.any('Limits the request to some objects.'),
  labelSelector: field.any('Limits the request to some objects.'),
});
const nonResourceAttributes = field.object('A request for a non-resource path.', {
  path: field.text('The path.'),
  verb: field.text('The HTTP method, in lower case.'),
});
const accessStatus = field.object('The answer.', {
  'allowed!': field.flag('Whether the request would be allowed.'),
  denied: field.flag('Whether the request is explicitly denied.'),
  reason: field.text('Why.'),
  evaluationError: field.text('An error during the check; the result may still be valid.'),
});
const identity = {
  groups: field.texts('The groups of the user.'),
  uid: field.text('The UID of the user.'),
  extra: field.any('Extra attributes of the user.'),
};
const subject = { user: field.text('The user to check.'), ...identity };
const userInfo = field.object('The user.', { username: field.text('The name of the user.'), ...identity });
const rules = field.list('Rules.', field.any('One rule.'));

function accessReview(kind: string, fields: Fields, isNamespaced = false): ServedKind {
  return builtInKind({
    ...authorization,
    kind,
    namespaced: isNamespaced,
    schema: resourceSchema('Checks whether a request would be allowed.', {
      'spec!': field.object('The question.', { resourceAttributes, nonResourceAttributes, ...fields }),
      status: accessStatus,
    }),
  });
}

/** Queries in the form of objects. They can only be created, are answered at once, and are never stored. */
export const reviewKinds: readonly ServedKind[] = [
  accessReview('SelfSubjectAccessReview', {}),
  accessReview('SubjectAccessReview', subject),
  accessReview('LocalSubjectAccessReview', subject, true),
  builtInKind({
    ...authorization,
    kind: 'SelfSubjectRulesReview',
    schema: resourceSchema('Lists what the caller may do in a namespace.', {
      'spec!': field.object('The question.', { namespace: field.text('The namespace.') }),
      status: field.object('The answer.', {
        resourceRules: rules,
        nonResourceRules: rules,
        incomplete: field.flag('Whether the list of rules is incomplete.'),
        evaluationError: field.text('An error during the evaluation.'),
      }),
    }),
  }),
  builtInKind({
    ...authentication,
    kind: 'SelfSubjectReview',
    schema: resourceSchema("Returns the caller's identity.", {
      status: field.object('The answer.', { userInfo }),
    }),
  }),
  builtInKind({
    ...authentication,
    kind: 'TokenReview',
    schema: resourceSchema('Authenticates a token.', {
      'spec!': field.object('The question.', {
        token: field.text('The token.'),
        audiences: field.texts('Audiences that the token must be valid for; defaults to the API server.'),
      }),
      status: field.object('The answer.', {
        authenticated: field.flag('Whether the token is valid.'),
        user: userInfo,
        audiences: field.texts('The requested audiences that the token is valid for.'),
        error: field.text('Why the token is not valid.'),
      }),
    }),
  }),
];
