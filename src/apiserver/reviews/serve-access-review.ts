import { apiError, isApiError } from '../../api/api-error.ts';
import { mastersGroup } from '../../api/names.ts';
import type { TokenAuthenticator } from '../authn/bearer-token.ts';
import type { ServiceAccountTokens } from '../authn/service-account-tokens.ts';
import type { User } from '../authn/user.ts';
import type { Authorizer } from '../authz/authorizer.ts';
import type { Attributes, PolicyRule } from '../authz/policy-rule.ts';
import { readObject } from '../decode/decode-body.ts';
import { validateBeforeSchema } from '../registry/prepare-object.ts';
import type { ResourceKind } from '../registry/resource-kind.ts';
import { fieldCause, invalidObject } from '../schema/field-cause.ts';
import { type JsonObject, asObject, asText, isJsonObject } from '../../base/json-object.ts';
import type { PlainJsonResult, ResourceContext } from '../verbs/resource-context.ts';

export interface ReviewDeps {
  readonly authorizer: Authorizer;
  readonly authenticateToken: TokenAuthenticator;
  readonly tokens: ServiceAccountTokens;
}

const reviewGroups = ['authentication.k8s.io', 'authorization.k8s.io'];

/** Whether the kind is a review: a query in the form of an object, which is answered at once and never stored. */
export function isReview({ served }: ResourceKind): boolean {
  return served.builtIn && reviewGroups.includes(served.group);
}

export async function serveAccessReview(
  deps: ReviewDeps,
  context: ResourceContext,
): Promise<PlainJsonResult> {
  const { exchange, kind } = context;
  // Reviews need no permission, so their bodies count against the small memory budget of unauthenticated clients.
  exchange.body.countAs('strangers');
  const { value } = await readObject(exchange, kind.served.kind);
  const review = kind.schema.prune(validateBeforeSchema(kind, value)).object;
  const spec = asObject(review['spec']);
  const status = await answer(deps, context, spec);
  return { kind: 'plain', code: 201, body: { ...review, status, ...hideToken(kind, spec) } };
}

/** Never echoes a token, even to the client that sent it. */
function hideToken({ served }: ResourceKind, spec: JsonObject): object {
  if (served.kind !== 'TokenReview') return {};
  // Blank the token instead of omitting it, because typed clients require the field.
  return { spec: { ...spec, token: '' } };
}

function answer(
  deps: ReviewDeps,
  { kind, user, info }: ResourceContext,
  spec: JsonObject,
): object | Promise<object> {
  switch (kind.served.kind) {
    case 'SelfSubjectReview':
      return { userInfo: describeUser(user) };
    case 'TokenReview':
      return reviewToken(deps, spec);
    case 'SelfSubjectRulesReview':
      return rulesOf(deps, user, spec);
    case 'SelfSubjectAccessReview':
      return decide(deps, user, readAttributes(kind, spec, undefined));
    case 'SubjectAccessReview':
      return decide(deps, readSubject(spec), readAttributes(kind, spec, undefined));
    case 'LocalSubjectAccessReview':
      return decide(deps, readSubject(spec), readAttributes(kind, spec, info.namespace));
    default:
      throw apiError('MethodNotAllowed', `reviews of kind ${kind.served.kind} are not supported`);
  }
}

function describeUser({ name, groups, uid }: User): object {
  return { username: name, ...(uid === undefined ? {} : { uid }), groups };
}

async function reviewToken({ authenticateToken, tokens }: ReviewDeps, spec: JsonObject): Promise<object> {
  const token = asText(spec['token']);
  const audiences = Array.isArray(spec['audiences']) ? spec['audiences'].map(String) : [];
  try {
    const user =
      audiences.length === 0 ? await authenticateToken(token) : await tokens.verify(token, audiences);
    return {
      authenticated: true,
      user: describeUser(user),
      ...(audiences.length === 0 ? {} : { audiences }),
    };
  } catch (error) {
    if (!isApiError(error, 'Unauthorized')) throw error;
    return { authenticated: false, error: 'the token is not valid' };
  }
}

function decide({ authorizer }: ReviewDeps, user: User, attributes: Attributes): object {
  const { isAllowed, reason } = authorizer.decide(user, attributes);
  return { allowed: isAllowed, ...(reason === '' ? {} : { reason }) };
}

function readSubject(spec: JsonObject): User {
  return {
    name: asText(spec['user']),
    groups: Array.isArray(spec['groups']) ? spec['groups'].map(String) : [],
  };
}

function readAttributes(
  kind: ResourceKind,
  { resourceAttributes: resource, nonResourceAttributes: path }: JsonObject,
  namespace: string | undefined,
): Attributes {
  if (isJsonObject(resource) === isJsonObject(path)) {
    const problem = 'exactly one of nonResourceAttributes or resourceAttributes must be specified';
    throw invalidObject(kind.served, '', [
      fieldCause.invalid('spec.resourceAttributes', resource ?? null, problem),
    ]);
  }
  if (isJsonObject(path)) return { path: asText(path['path']), verb: asText(path['verb']) };
  const attributes = isJsonObject(resource) ? resource : {};
  const given = namespace ?? asText(attributes['namespace']);
  const name = asText(attributes['name']);
  const subresource = asText(attributes['subresource']);
  return {
    verb: asText(attributes['verb']),
    group: asText(attributes['group']),
    resource: asText(attributes['resource']),
    ...(given === '' ? {} : { namespace: given }),
    ...(name === '' ? {} : { name }),
    ...(subresource === '' ? {} : { subresource }),
  };
}

function rulesOf({ authorizer }: ReviewDeps, user: User, spec: JsonObject): object {
  const everything = { verbs: ['*'], apiGroups: ['*'], resources: ['*'] };
  const rules: readonly Partial<PolicyRule>[] = user.groups.includes(mastersGroup)
    ? [everything, { verbs: ['*'], nonResourceURLs: ['*'] }]
    : authorizer.rulesFor(user, asText(spec['namespace']));
  return {
    resourceRules: rules.filter((rule) => isGiven(rule.resources)).map(withoutEmptyLists),
    nonResourceRules: rules.filter((rule) => isGiven(rule.nonResourceURLs)).map(withoutEmptyLists),
    incomplete: false,
  };
}

function isGiven(list: readonly string[] | undefined): boolean {
  return list !== undefined && list.length > 0;
}

function withoutEmptyLists(rule: Partial<PolicyRule>): object {
  return Object.fromEntries(Object.entries(rule).filter(([, list]) => list.length > 0));
}
