// Policies and writes whose answers Muster shares with kube-apiserver. test/long/clients/admission-policies.test.ts compares them.
import assert from 'node:assert/strict';
import { bindingsPath, buildBinding, buildPolicy, buildRule, policiesPath } from './admission-policies.ts';
import type { TestClient, TestResponse } from './api-client.ts';

export interface PolicyCase {
  readonly what: string;
  readonly policy: object;
  readonly binding?: object;
  /** The write of a ConfigMap with the data `size: 5` and the label `app: web`. The default is its creation. */
  readonly write?: 'delete' | 'update';
  /** Matches the status code, then the message or the warnings. */
  readonly answer: RegExp;
}

const check = (expression: string, more: object = {}) => ({ validations: [{ expression, ...more }] });
const never = check('false', { message: 'no' });
const broken = check("object.data.absent == ''");
const withParams = { paramKind: { apiVersion: 'v1', kind: 'ConfigMap' } };
const paramRef = (more: object) => ({ paramRef: { parameterNotFoundAction: 'Deny', ...more } });
const matching = (more: object, rule: object = {}) => ({
  ...never,
  matchConstraints: { resourceRules: [{ ...buildRule('configmaps', ['*']), ...rule }], ...more },
});
const when = (...expressions: string[]) => ({
  ...never,
  matchConditions: expressions.map((expression, index) => ({ name: `c${index}`, expression })),
});
const holds = (what: string, expression: string): PolicyCase => ({
  what,
  policy: check(expression),
  answer: admitted,
});
const admitted = /^20[01] $/;
const denied = /^422 .* denied request: no$/;
const twenty = JSON.stringify(Array.from({ length: 20 }, (_, index) => index));
const tooCostly = ['a', 'b', 'c', 'd', 'e'].reduce(
  (inner, name) => `${twenty}.all(${name}, ${inner})`,
  'true',
);

export const policyCases: readonly PolicyCase[] = [
  { what: 'a fixed message', policy: never, answer: denied },
  { what: 'no message', policy: check('1 > 2'), answer: /failed expression: 1 > 2$/ },
  { what: 'a reason', policy: check('false', { reason: 'Forbidden' }), answer: /^403 / },
  {
    what: 'the reason of a large request',
    policy: check('false', { reason: 'RequestEntityTooLarge' }),
    answer: /^413 /,
  },
  {
    what: 'a message expression',
    policy: check('false', { messageExpression: "'size ' + object.data.size" }),
    answer: /size 5$/,
  },
  {
    what: 'a message expression that fails',
    policy: check('false', { message: 'no', messageExpression: "'' + object.data.absent" }),
    answer: denied,
  },
  {
    what: 'a message expression with two lines',
    policy: check('false', { message: 'no', messageExpression: "'a\\nb'" }),
    answer: denied,
  },
  {
    what: 'the first of two failures',
    policy: { validations: [{ expression: 'true' }, ...never.validations, { expression: 'false' }] },
    answer: denied,
  },
  { what: 'an error', policy: broken, answer: /resulted in error: no such key: absent$/ },
  { what: 'an ignored error', policy: { ...broken, failurePolicy: 'Ignore' }, answer: admitted },
  {
    what: 'a failure beside an ignored error',
    policy: { validations: [...broken.validations, ...never.validations], failurePolicy: 'Ignore' },
    answer: denied,
  },
  { what: 'the cost limit', policy: check(tooCostly), answer: /^422 .*cost limit exceeded$/ },
  {
    what: 'Warn',
    policy: never,
    binding: { validationActions: ['Warn'] },
    answer: /^201 .*Validation failed for .*: no/,
  },
  {
    what: 'Warn about an error',
    policy: broken,
    binding: { validationActions: ['Warn', 'Audit'] },
    answer: /^201 .*no such key/,
  },
  { what: 'Audit', policy: never, binding: { validationActions: ['Audit'] }, answer: admitted },
  { what: 'true conditions', policy: when('true', "object.data.size == '5'"), answer: denied },
  { what: 'a false condition', policy: when('true', 'false'), answer: admitted },
  {
    what: 'a false condition beside a broken one',
    policy: when("object.data.absent == ''", 'false'),
    answer: admitted,
  },
  { what: 'a broken condition', policy: when("object.data.absent == ''"), answer: /^422 .*no such key/ },
  {
    what: 'an ignored broken condition',
    policy: { ...when("object.data.absent == ''"), failurePolicy: 'Ignore' },
    answer: admitted,
  },
  {
    what: 'variables that build on each other, beside a broken one',
    policy: {
      variables: [
        { name: 'a', expression: 'int(object.data.size)' },
        { name: 'unused', expression: 'object.data.absent' },
        { name: 'b', expression: 'variables.a * 2' },
      ],
      ...check('variables.b < 10', { messageExpression: 'string(variables.b)' }),
    },
    answer: /denied request: 10$/,
  },
  {
    what: 'a broken variable',
    policy: { variables: [{ name: 'a', expression: 'object.data.absent' }], ...check("variables.a == ''") },
    answer: /^422 .*no such key/,
  },
  {
    what: 'parameters by name',
    policy: { ...withParams, ...check('false', { messageExpression: "'max ' + params.data.max" }) },
    binding: paramRef({ name: 'low' }),
    answer: /max 1$/,
  },
  {
    what: 'parameters by selector',
    policy: { ...withParams, ...check('int(object.data.size) < int(params.data.max)', { message: 'no' }) },
    binding: paramRef({ selector: { matchLabels: { role: 'limit' } } }),
    answer: denied,
  },
  {
    what: 'missing parameters',
    policy: { ...withParams, ...check('true') },
    binding: paramRef({ name: 'absent' }),
    answer: /^422 .*no params found/,
  },
  {
    what: 'missing parameters that allow',
    policy: { ...withParams, ...never },
    binding: paramRef({ name: 'absent', parameterNotFoundAction: 'Allow' }),
    answer: admitted,
  },
  {
    what: 'a binding without parameters',
    policy: { ...withParams, ...check('params != null', { message: 'no' }) },
    answer: denied,
  },
  { what: 'another operation', policy: matching({}, { operations: ['DELETE'] }), answer: admitted },
  { what: 'another group', policy: matching({}, { apiGroups: ['example.org'] }), answer: admitted },
  {
    what: 'another scope',
    policy: matching({}, { scope: 'Cluster', resources: ['*'], resourceNames: ['subject'] }),
    answer: admitted,
  },
  { what: 'another name', policy: matching({}, { resourceNames: ['other'] }), answer: admitted },
  {
    what: 'an excluded name',
    policy: matching({ excludeResourceRules: [{ ...buildRule('*'), resourceNames: ['subject'] }] }),
    answer: admitted,
  },
  {
    what: 'a selected object',
    policy: matching({ objectSelector: { matchLabels: { app: 'web' } } }),
    answer: denied,
  },
  {
    what: 'another object',
    policy: matching({ objectSelector: { matchExpressions: [{ key: 'app', operator: 'DoesNotExist' }] } }),
    answer: admitted,
  },
  {
    what: 'another namespace',
    policy: matching({ namespaceSelector: { matchLabels: { stage: 'test' } } }),
    answer: admitted,
  },
  {
    what: 'a label that the update removes',
    policy: matching({ objectSelector: { matchLabels: { app: 'web' } } }),
    write: 'update',
    answer: denied,
  },
  {
    what: 'the old object',
    policy: check("oldObject.data.size == '5' && object.data.size == '6' && request.operation == 'UPDATE'"),
    write: 'update',
    answer: admitted,
  },
  {
    what: 'a deletion',
    policy: check("object != null || oldObject.data.size != '5'", { message: 'no' }),
    write: 'delete',
    answer: denied,
  },
  holds(
    'the request',
    "oldObject == null && request.name == 'subject' && request.kind.kind == 'ConfigMap' && request.resource.resource == 'configmaps' && request.dryRun && 'system:masters' in request.userInfo.groups",
  ),
  holds(
    'the namespace',
    "namespaceObject.metadata.name == request.namespace && namespaceObject.metadata.labels.stage == 'live'",
  ),
  holds(
    'permissions',
    "authorizer.group('').resource('secrets').namespace('a').check('get').allowed() && authorizer.requestResource.check('delete').allowed()",
  ),
  holds('the permission for a path', "authorizer.path('/metrics').check('get').allowed()"),
  {
    what: 'a third check of permissions',
    policy: check(Array(3).fill("authorizer.requestResource.check('get').allowed()").join(' && ')),
    answer: /cost limit exceeded$/,
  },
  holds(
    "an account's permissions",
    "!authorizer.serviceAccount('default', 'nobody').group('').resource('secrets').check('list').allowed()",
  ),
  holds('optional fields', "object.?data.?absent.orValue('x') == 'x' && object.data[?'size'].hasValue()"),
  holds(
    'strings and patterns',
    "'A-b'.lowerAscii().split('-').join('+') == 'a+b' && 'a12'.find('[0-9]+') == '12' && '%s/%d'.format(['a', 1]) == 'a/1'",
  ),
  holds(
    'lists and sets',
    '[1, 2].isSorted() && [1, 2].sum() == 3 && sets.contains([1, 2], [2]) && [3, 4].indexOf(4) == 1',
  ),
  holds(
    'comprehensions over pairs',
    "{'a': 1}.all(k, v, k == 'a' && v == 1) && [5].transformList(i, v, i + v) == [5]",
  ),
  holds(
    'quantities, URLs and addresses',
    "quantity('1Gi').isGreaterThan(quantity('1G')) && url('https://a.example/b').getHost() == 'a.example' && cidr('10.0.0.0/8').containsIP(ip('10.1.2.3'))",
  ),
  holds('the sign of a quantity', "sign(quantity('-1')) == -1"),
  holds('the options', "request.options.kind == 'CreateOptions' && request.options.dryRun == ['All']"),
  holds(
    "the namespace's times",
    'has(namespaceObject.metadata.creationTimestamp) && !has(namespaceObject.metadata.deletionTimestamp)',
  ),
  holds('formats', "!format.dns1123Label().validate('web').hasValue()"),
];

/** Policies that are not stored, and the field that the refusal names. */
export const invalidPolicies: readonly (readonly [field: string, spec: object])[] = [
  ['spec.validations', {}],
  ['spec.validations[0].expression', check('1 +')],
  ['spec.validations[0].expression', check("'text'")],
  ['spec.validations[0].expression', check('params == null')],
  ['spec.validations[0].expression', check('variables.absent')],
  ['spec.validations[0].messageExpression', check('true', { messageExpression: '1' })],
  ['spec.validations[0].reason', check('true', { reason: 'Gone' })],
  ['spec.matchConditions[0].expression', when('1')],
  ['spec.variables[0].name', { ...never, variables: [{ name: 'a-b', expression: '1' }] }],
  ['spec.failurePolicy', { ...never, failurePolicy: 'Retry' }],
  ['spec.matchConstraints.resourceRules[0].operations[0]', matching({}, { operations: ['PATCH'] })],
];

async function create(api: TestClient, path: string, object: object): Promise<void> {
  const { code, text } = await api.send('POST', path, object);
  assert.equal(code, 201, text);
}

const subject = {
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'subject', labels: { app: 'web' } },
  data: { size: '5' },
};
const configMapsOf = (name: string) => `/api/v1/namespaces/${name}/configmaps`;

/** Gives the case a namespace, a policy and a binding of that name. */
export async function installCase(
  api: TestClient,
  name: string,
  { binding, policy, write }: PolicyCase,
): Promise<void> {
  await create(api, '/api/v1/namespaces', { metadata: { name, labels: { case: name, stage: 'live' } } });
  for (const [limit, max] of Object.entries({ low: '1', high: '9' }))
    await create(api, configMapsOf(name), {
      metadata: { name: limit, labels: { role: 'limit' } },
      data: { max },
    });
  if (write !== undefined) await create(api, configMapsOf(name), subject);
  const matchConstraints = { resourceRules: [buildRule('configmaps', ['*'])] };
  await create(api, policiesPath, buildPolicy(name, { matchConstraints, ...policy }));
  const matchResources = { namespaceSelector: { matchLabels: { case: name } } };
  await create(api, bindingsPath, buildBinding(name, { matchResources, ...binding }));
}

/** Sends the write as a dry run. */
export async function askCase(api: TestClient, name: string, { write }: PolicyCase): Promise<string> {
  const own = `${configMapsOf(name)}/subject?dryRun=All`;
  const changed = { ...subject, metadata: { name: 'subject' }, data: { size: '6' } };
  if (write === 'delete') return describeAnswer(await api.send('DELETE', own));
  if (write === 'update') return describeAnswer(await api.send('PUT', own, changed));
  return describeAnswer(await api.send('POST', `${configMapsOf(name)}?dryRun=All`, subject));
}

function describeAnswer({ body, code, headers }: TestResponse): string {
  return `${code} ${code < 300 ? [headers['warning'] ?? []].flat().join() : body.message}`;
}

/** Returns the status code, and the fields that the refusal names. */
export async function askInvalid(api: TestClient, spec: object): Promise<readonly unknown[]> {
  const { code, body } = await api.send('POST', `${policiesPath}?dryRun=All`, buildPolicy('invalid', spec));
  const causes = (code === 422 ? body.details.causes : []) as readonly { field: string }[];
  return [code, causes[0]?.field];
}
