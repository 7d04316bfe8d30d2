import { planPath } from '../../../src/api/plan.ts';
import { listOf, manyChars, manyFields, mapOf, nest } from './large-objects.ts';
import type { LargeRequest } from './limits-member.ts';
import { applyType, type LargeCase } from './schema-cases.ts';

export interface ProductCase extends LargeCase {
  readonly code: number;
}

const configMapsPath = '/api/v1/namespaces/team/configmaps';
const rbacPath = '/apis/rbac.authorization.k8s.io/v1/namespaces/team';
const dry = '?dryRun=All&fieldManager=test';
const musterVersion = 'muster.dev/v1alpha1';
const configMap = { apiVersion: 'v1', kind: 'ConfigMap' };

const words = (count: number): string[] => listOf(count, (word) => word);
const post = (path: string, body: unknown, type = 'application/json'): LargeRequest => ({
  method: 'POST',
  path: path + dry,
  body,
  type,
  isTenant: true,
});
const patch = (name: string, type: string, body: unknown): LargeRequest => ({
  ...post(`${configMapsPath}/${name}`, body, type),
  method: 'PATCH',
});
const role = (rules: readonly object[]): LargeRequest =>
  post(`${rbacPath}/roles`, { metadata: { name: 'large' }, rules });
const plan = (...texts: readonly string[]): LargeRequest =>
  post(planPath, {
    spec: { namespace: 'team', files: texts.map((text, index) => ({ file: `${index}.yaml`, text })) },
  });
const yaml = (rest: string, name = 'large'): string =>
  `apiVersion: v1\nkind: ConfigMap\nmetadata: {name: ${name}}\n${rest}`;
const postYaml = (rest: string): LargeRequest => post(configMapsPath, yaml(rest), 'application/yaml');
const planInstances = (spec: string): LargeRequest =>
  plan(
    ...listOf(
      3,
      (name) => `apiVersion: ${musterVersion}\nkind: Instance\nmetadata: {name: ${name}}\nspec: ${spec}`,
    ),
  );
const manager = (name: string, fieldsV1: unknown): object => ({
  manager: name,
  operation: 'Apply',
  apiVersion: 'v1',
  fieldsType: 'FieldsV1',
  fieldsV1,
});
const withManagers = (managedFields: readonly object[]): LargeRequest =>
  post(configMapsPath, { metadata: { name: 'large', managedFields }, data: { a: 'b' } });
const keys = (value: string): object => ({ data: mapOf(20_000, () => value) });

/** What the cases change: ConfigMaps with many keys, whose owners are many or have a long name. */
export function listSetUp(): readonly LargeRequest[] {
  const owned = { 'f:data': mapOf(20_000, () => ({}), 'f:') };
  const managers = listOf(5_000, (name) => manager(name, { 'f:data': { [`f:${name}`]: {} } }));
  return Object.entries({ shared: managers, owned: [manager('m'.repeat(100_000), owned)] }).flatMap(
    ([name, managedFields]) => [
      { method: 'POST', path: configMapsPath, body: { metadata: { name }, ...keys('a') } },
      {
        method: 'PATCH',
        path: `${configMapsPath}/${name}`,
        type: 'application/merge-patch+json',
        body: { metadata: { managedFields } },
      },
    ],
  );
}

function buildDefinition(): LargeRequest {
  const properties = mapOf(5_000, (word) => ({
    type: 'string',
    maxLength: 10,
    pattern: `^${word}[a-z]{9}$`,
    'x-kubernetes-validations': [{ rule: `self != '${word}'` }],
  }));
  const version = {
    name: 'v1',
    served: true,
    storage: true,
    schema: { openAPIV3Schema: { type: 'object', properties } },
  };
  const spec = {
    group: 'example.com',
    scope: 'Cluster',
    names: { kind: 'Large', plural: 'larges' },
    versions: [version],
  };
  return {
    method: 'POST',
    path: `/apis/apiextensions.k8s.io/v1/customresourcedefinitions${dry}`,
    body: { metadata: { name: 'larges.example.com' }, spec },
  };
}

const entries: readonly (readonly [name: string, code: number, build: () => LargeRequest])[] = [
  [
    'a rule whose lists multiply',
    403,
    () =>
      role([{ verbs: words(300), apiGroups: words(300), resources: words(300), resourceNames: words(300) }]),
  ],
  [
    'a rule that one held rule covers',
    201,
    () =>
      role([
        {
          verbs: ['get', 'list'],
          apiGroups: ['apps', 'batch'],
          resources: words(20_000),
          resourceNames: words(20_000),
        },
      ]),
  ],
  [
    'many rules',
    201,
    () =>
      role(
        listOf(4_000, (name) => ({
          verbs: ['get', 'patch'],
          apiGroups: [''],
          resources: ['secrets'],
          resourceNames: [name],
        })),
      ),
  ],
  [
    'a rule that repeats its words',
    413,
    () =>
      role([
        {
          verbs: listOf(9_000, () => 'get'),
          apiGroups: ['muster.dev'],
          resources: listOf(9_000, () => ['instances/log', 'images']).flat(),
        },
      ]),
  ],
  [
    'a rule with a long word',
    403,
    () => role([{ verbs: words(10_000), apiGroups: [''], resources: ['/'.repeat(manyChars / 2)] }]),
  ],
  [
    'a binding of many users',
    201,
    () =>
      post(`${rbacPath}/rolebindings`, {
        metadata: { name: 'large' },
        roleRef: { kind: 'ClusterRole', name: 'view' },
        subjects: listOf(12_000, (name) => ({ kind: 'User', name })),
      }),
  ],
  [
    'many errors below a long key',
    413,
    () =>
      post(`/apis/${musterVersion}/namespaces/team/profiles`, {
        apiVersion: musterVersion,
        kind: 'Profile',
        metadata: { name: 'large' },
        spec: {
          devices: { ['/'.repeat(manyChars / 2)]: { type: 'nic', nic: { acls: listOf(15_000, () => 1) } } },
        },
      }),
  ],
  [
    'a text of escapes',
    422,
    () => post(configMapsPath, { metadata: { name: 'large' }, data: { a: '\n'.repeat(manyChars / 2) } }),
  ],
  [
    'a full address set',
    201,
    () =>
      post(`/apis/${musterVersion}/namespaces/team/networkaddresssets`, {
        apiVersion: musterVersion,
        kind: 'NetworkAddressSet',
        metadata: { name: 'large' },
        spec: { addresses: listOf(10_000, (word) => `fd00::${word.slice(1)}`) },
      }),
  ],
  ['a definition with many rules and patterns', 201, buildDefinition],
  ['YAML with many items', 413, () => postYaml(`x: [${'0,'.repeat(500_000)}]`)],
  ['YAML with many keys', 413, () => postYaml(`data:\n${listOf(80_000, (key) => ` ${key}: a\n`).join('')}`)],
  [
    'YAML with aliases of a long text',
    400,
    () => postYaml(`x: &a ${'a'.repeat(1_000_000)}\ny: &b [${'*a,'.repeat(90)}]\nz: [${'*b,'.repeat(90)}]`),
  ],
  [
    'YAML that merges a large map again and again',
    400,
    () => postYaml(`x: &a {${words(50_000).join(': 1,')}: 1}\ny: [${'{<<: *a},'.repeat(190)}]`),
  ],
  [
    'protobuf with many fields',
    413,
    () =>
      post(
        configMapsPath,
        Buffer.from(`k8s\0${'\x78\0'.repeat(manyChars / 2)}`, 'latin1'),
        'application/vnd.kubernetes.protobuf',
      ),
  ],
  [
    'managedFields with JSON in their keys',
    413,
    () =>
      withManagers([
        manager('a', Object.fromEntries(listOf(8, (word) => [`v:["${word}"${',{}'.repeat(120_000)}]`, {}]))),
      ]),
  ],
  [
    'an apply to an object with many managers',
    409,
    () => patch('shared', applyType, { ...configMap, ...keys('b') }),
  ],
  [
    'an apply with many conflicts with a long name',
    409,
    () => patch('owned', applyType, { ...configMap, ...keys('b') }),
  ],
  [
    'a merge patch that removes the keys of many managers',
    200,
    () => patch('shared', 'application/merge-patch+json', { data: mapOf(20_000, () => null) }),
  ],
  [
    'a strategic merge patch of one item again and again',
    413,
    () =>
      patch('shared', 'application/strategic-merge-patch+json', {
        conditions: [
          { type: 'a', ...mapOf(manyFields / 2, () => 1) },
          ...listOf(12_000, () => ({ type: 'a' })),
        ],
      }),
  ],
  [
    'a JSON patch that tests a large map again and again',
    422,
    () =>
      patch(
        'shared',
        'application/json-patch+json',
        listOf(9_000, () => ({ op: 'test', path: '/data', value: {} })),
      ),
  ],
  [
    'a JSON patch that copies many small values',
    413,
    () =>
      patch('shared', 'application/json-patch+json', [
        { op: 'add', path: '/x', value: [{}] },
        ...listOf(30, () => ({ op: 'copy', from: '/x', path: '/x/-' })),
      ]),
  ],
  [
    'a JSON patch that nests by moving',
    413,
    () =>
      patch('shared', 'application/json-patch+json', [
        { op: 'add', path: '/x', value: {} },
        ...listOf(40, () => [
          { op: 'add', path: '/y', value: nest(900, {}) },
          { op: 'move', from: '/x', path: `/y${'/a'.repeat(900)}` },
          { op: 'move', from: '/y', path: '/x' },
        ]).flat(),
      ]),
  ],
  ['a plan with many items', 400, () => planInstances(`{profiles: [${'a,'.repeat(490_000)}]}`)],
  [
    'a plan whose lines are not indented',
    400,
    () => plan(yaml(`x: [${'0,'.repeat(400_000)}${'\n0,'.repeat(100)}]`)),
  ],
  [
    'a plan with aliases within their budget',
    400,
    () => plan(yaml(`x: &a [${'0,'.repeat(1_000)}]\ny: &b [${'*a,'.repeat(90)}]\nz: [${'*b,'.repeat(7)}]`)),
  ],
  [
    'a plan of large objects',
    200,
    () => plan(...listOf(4, (name) => yaml(`data: ${JSON.stringify(mapOf(20_000, () => 'a'))}`, name))),
  ],
  [
    'a label selector of many terms',
    200,
    () => ({
      method: 'GET',
      path: `${configMapsPath}?labelSelector=${words(2_500).join(',')}`,
      isTenant: true,
    }),
  ],
];

/** Requests whose cost is not that of one field, but a product or an expansion. The schemas cannot generate those. */
export const productCases: readonly ProductCase[] = entries.map(([name, code, build]) => ({
  name,
  code,
  build,
}));
