import assert from 'node:assert/strict';

import { runCommand } from '../../scripts/lab/run-command.ts';
import { readKubeconfig } from '../../src/membership/client/read-kubeconfig.ts';
import { createTestClient, type TestClient } from '../support/apiserver/api-client.ts';
import { findModel, findViolations } from '../support/clients/kubernetes-models.ts';
import { clusterTimeoutMs, useTestCluster } from '../support/cluster.ts';
import { eventually } from '../support/eventually.ts';
import {
  applyImage,
  buildInstance,
  buildList,
  waitForState,
  waitUntilReady,
} from '../support/workloads/instances.ts';

interface Typed {
  readonly apiVersion: string;
  readonly kind: string;
}

interface Resource {
  readonly name: string;
  readonly kind: string;
  readonly namespaced: boolean;
  readonly verbs: readonly string[];
}

const core = '/api/v1/namespaces/default';
const rbac = '/apis/rbac.authorization.k8s.io/v1';
const reviews = '/apis/authorization.k8s.io/v1';
const logins = '/apis/authentication.k8s.io/v1';
const admission = '/apis/admissionregistration.k8s.io/v1';
const metrics = 'metrics.k8s.io/v1beta1';
const metadata = { name: 'sample' };
const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'sample' };
const resourceAttributes = { namespace: 'default', verb: 'get', resource: 'pods' };

/** The smallest request for each path that takes a POST, so that the server has to supply the rest. */
const posts: Readonly<Record<string, object>> = {
  '/api/v1/namespaces': { metadata },
  [`${core}/configmaps`]: { metadata },
  [`${core}/events`]: { metadata, involvedObject: { kind: 'Instance', namespace: 'default', name: 'web' } },
  [`${core}/limitranges`]: { metadata, spec: { limits: [{ type: 'Container' }] } },
  ['/api/v1/namespaces/sample/resourcequotas']: { metadata },
  [`${core}/secrets`]: { metadata },
  [`${core}/serviceaccounts`]: { metadata },
  [`${core}/serviceaccounts/sample/token`]: { spec: {} },
  [`${core}/pods/web/eviction?dryRun=All`]: {
    apiVersion: 'policy/v1',
    kind: 'Eviction',
    metadata: { name: 'web' },
  },
  '/apis/coordination.k8s.io/v1/namespaces/default/leases': { metadata },
  '/apis/apiextensions.k8s.io/v1/customresourcedefinitions': {
    metadata: { name: 'samples.example.com' },
    spec: {
      group: 'example.com',
      scope: 'Cluster',
      names: { plural: 'samples', kind: 'Sample' },
      versions: [
        { name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } },
      ],
    },
  },
  [`${admission}/validatingadmissionpolicies`]: {
    metadata,
    spec: {
      matchConstraints: {
        resourceRules: [
          { apiGroups: [''], apiVersions: ['v1'], operations: ['DELETE'], resources: ['configmaps'] },
        ],
      },
      validations: [{ expression: 'true' }],
    },
  },
  [`${admission}/validatingadmissionpolicybindings`]: {
    metadata,
    spec: { policyName: 'sample', validationActions: ['Deny'] },
  },
  [`${rbac}/clusterroles`]: { metadata },
  [`${rbac}/clusterrolebindings`]: { metadata, roleRef },
  [`${rbac}/namespaces/default/roles`]: { metadata },
  [`${rbac}/namespaces/default/rolebindings`]: { metadata, roleRef },
  [`${reviews}/selfsubjectaccessreviews`]: { spec: { resourceAttributes } },
  [`${reviews}/selfsubjectrulesreviews`]: { spec: { namespace: 'default' } },
  [`${reviews}/subjectaccessreviews`]: { spec: { user: 'ada', resourceAttributes } },
  [`${reviews}/namespaces/default/localsubjectaccessreviews`]: { spec: { user: 'ada', resourceAttributes } },
  [`${logins}/selfsubjectreviews`]: {},
  [`${logins}/tokenreviews`]: { spec: { token: 'unknown' } },
};

/** The models of an older Kubernetes, which require more. A model that is newer than this client is left out. */
const decodeInPython = `
import json, sys
from kubernetes import client
api = client.ApiClient()
for model, value in json.load(sys.stdin):
    try:
        if hasattr(client, model): api._ApiClient__deserialize(value, model)
    except ValueError as error: print(f'{model} in Python: {error}')
`;

const execInPython = `
from kubernetes import client, config, stream
config.load_kube_config()
api = client.CoreV1Api()
print(api.read_namespaced_pod('web', 'default').status.container_statuses[0].image_id)
print(stream.stream(api.connect_get_namespaced_pod_exec, 'web', 'default', command=['echo', 'here'], stdout=True))
`;

describe("slow: built-in answers have the fields that Kubernetes' OpenAPI requires", function () {
  this.timeout(clusterTimeoutMs);
  const cluster = useTestCluster({ name: 'typed', members: 1, prepare: applyImage });
  let api: TestClient;
  let answers: (readonly [model: string, value: unknown])[] = [];

  before(async () => {
    const tls = readKubeconfig(cluster().kubectlEnv['KUBECONFIG'] ?? '');
    api = createTestClient(tls.server, tls);
    const others = [
      buildInstance('stopped', { running: false }),
      buildInstance('pending', { image: 'none' }),
    ];
    await cluster().apply(buildList([buildInstance('web'), ...others]));
    await waitUntilReady(cluster(), ['web']);
    await waitForState(cluster(), 'stopped', 'Stopped');
  });
  after(() => api.close());

  const note = (value: unknown, model?: string): void => {
    const { apiVersion, kind } = value as Typed;
    answers.push([model ?? findModel(apiVersion, kind), value]);
  };
  const get = async <T>(path: string, model?: string): Promise<T> => {
    const { code, text } = await api.send('GET', path);
    assert.equal(code, 200, `${path}: ${text}`);
    const value = JSON.parse(text) as T;
    note(value, model);
    return value;
  };
  const check = async (): Promise<void> => {
    const checked = answers;
    const input = JSON.stringify(answers);
    answers = [];
    const stdout = await runCommand('/usr/bin/python3', ['-c', decodeInPython], { input });
    const found = checked.flatMap(([model, value]) => findViolations(value, model));
    assert.deepEqual([...new Set([...found, ...stdout.split('\n').filter(Boolean)])], []);
  };
  const discover = async (): Promise<(Resource & { readonly base: string })[]> => {
    await get('/api', 'V1APIVersions');
    const { groups } = await get<{ groups: { name: string; versions: { groupVersion: string }[] }[] }>(
      '/apis',
    );
    const found = [];
    for (const { name } of groups) await get(`/apis/${name}`);
    const versions = groups.flatMap((group) => group.versions.map(({ groupVersion }) => groupVersion));
    for (const base of ['/api/v1', ...versions.map((version) => `/apis/${version}`)]) {
      const { resources } = await get<{ resources: Resource[] }>(base, 'V1APIResourceList');
      if (!/muster\.dev|example\.com|metrics/.test(base))
        found.push(...resources.map((one) => ({ ...one, base })));
    }
    return found;
  };

  it('finds a missing field and a wrong type', () => {
    assert.deepEqual(findViolations({ spec: { containers: [{ image: 1 }] } }, 'V1Pod'), [
      'V1Pod.spec.containers[].image is not of type string',
      'V1Pod.spec.containers[].name is missing',
    ]);
  });

  it('in discovery and /version', async () => {
    await discover();
    await get('/version', 'VersionInfo');
    await check();
  });

  it('in created objects, tokens and reviews', async () => {
    for (const [path, object] of Object.entries(posts)) {
      const { code, text, body } = await api.send('POST', path, object);
      assert.ok(code < 300, `${path}: ${text}`);
      note(body);
    }
    await check();
    const covered = Object.keys(posts).map((path) => path.replace(/.*\/|\?.*/g, ''));
    const creatable = (await discover()).filter(({ verbs }) => verbs.includes('create'));
    const names = creatable.map(({ name }) => name.replace(/.*\//, ''));
    const streams = ['attach', 'exec', 'portforward'];
    assert.deepEqual(
      names.filter((name) => ![...covered, ...streams].includes(name)),
      [],
    );
  });

  it('in lists, objects, their status and watch events', async () => {
    const resources = await discover();
    const listed = [];
    for (const { base, name, kind } of resources.filter(({ verbs }) => verbs.includes('list'))) {
      const { items } = await get<{ items: { metadata: { name: string; namespace?: string } }[] }>(
        `${base}/${name}`,
      );
      if (items[0] === undefined) continue;
      listed.push(kind);
      const { namespace, name: first } = items[0].metadata;
      const path = `${base}${namespace === undefined ? '' : `/namespaces/${namespace}`}/${name}/${first}`;
      await get(path);
      if (resources.some((one) => one.base === base && one.name === `${name}/status`))
        await get(`${path}/status`);
      const query =
        'watch=1&sendInitialEvents=true&allowWatchBookmarks=true&resourceVersionMatch=NotOlderThan';
      for await (const event of api.watch(`${base}/${name}?${query}`, AbortSignal.timeout(30_000))) {
        note(event, 'V1WatchEvent');
        // A bookmark has only metadata, in Kubernetes too.
        if (event.type === 'BOOKMARK') break;
        note(event.object);
      }
    }
    for (const kind of ['Pod', 'Node', 'Event', 'CustomResourceDefinition'])
      assert.ok(listed.includes(kind), kind);
    await check();
  });

  it('in a Scale, a cordoned Node and each Status', async () => {
    const spec = { replicas: 0, template: { spec: { image: 'busybox' } } };
    await cluster().apply({ apiVersion: 'muster.dev/v1alpha1', kind: 'InstanceSet', metadata, spec });
    await get('/apis/muster.dev/v1alpha1/namespaces/default/instancesets/sample/scale');
    const merge = { 'content-type': 'application/merge-patch+json' };
    const sent = [
      await api.send('PATCH', '/api/v1/nodes/n1', { spec: { unschedulable: true } }, merge),
      await api.send('GET', `${core}/pods/none`),
      await api.send('POST', `${core}/configmaps`, { metadata: { name: 'Not Valid' } }),
      await api.send('POST', `${core}/configmaps`, { metadata: { name: 'brief' } }),
      await api.send('DELETE', `${core}/configmaps/brief`),
      await api.send('DELETE', `${core}/configmaps`),
    ];
    assert.deepEqual(
      sent.map(({ code }) => code),
      [200, 404, 422, 201, 200, 200],
    );
    for (const { body } of sent) note(body);
    await check();
  });

  it('does not store the eventTime that an Event of the old form shows in events.k8s.io', async () => {
    const involvedObject = { kind: 'Instance', namespace: 'default', name: 'web' };
    await api.send('POST', `${core}/events`, { metadata: { name: 'old' }, involvedObject });
    const path = '/apis/events.k8s.io/v1/namespaces/default/events/old';
    const { code, text } = await api.send('PUT', path, {
      ...(await api.send('GET', path)).body,
      note: 'new',
    });
    assert.equal(code, 200, text);
    assert.match(text, /"eventTime":"20/);
    assert.doesNotMatch((await api.send('GET', `${core}/events/old`)).text, /"eventTime":"20/);
  });

  // The metrics API is an extension, so neither client has generated models for it.
  it('in metrics', async () => {
    const usage = '"usage":\\{"cpu":"\\w+","memory":"\\w+"\\}';
    for (const [name, own] of [
      ['pods', `"containers":\\[\\{"name":"instance",${usage}`],
      ['nodes', usage],
    ] as const) {
      await eventually(name, 20_000, async () => {
        const [item] = (await api.send('GET', `/apis/${metrics}/${name}`)).body.items;
        for (const field of ['"timestamp":"20', '"window":"\\d', own])
          assert.match(JSON.stringify(item ?? {}), new RegExp(field));
        note(item?.metadata, 'V1ObjectMeta');
      });
    }
    await check();
  });

  it("lets Python's client read a Pod and run a command in it", async () => {
    const stdout = await runCommand('/usr/bin/python3', ['-c', execInPython], { env: cluster().kubectlEnv });
    assert.match(stdout, /^sha256:[\da-f]{64}\nhere\n/);
  });
});
