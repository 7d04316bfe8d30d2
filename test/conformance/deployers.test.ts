import assert from 'node:assert/strict';

import { createTestClient, type TestBody, type TestClient } from '../support/apiserver/api-client.ts';
import { startTestApiServer, type TestApiServer } from '../support/apiserver/api-server.ts';

const rbac = 'rbac.authorization.k8s.io';
const instances = '/apis/muster.dev/v1alpha1/namespaces/default/instances';
const typed = (type: string) => ({ 'content-type': `application/${type}` });
const buildInstance = (name: string, spec: object = {}) => ({
  apiVersion: 'muster.dev/v1alpha1',
  kind: 'Instance',
  metadata: { name, namespace: 'default' },
  spec: { image: 'busybox', ...spec },
});

interface Owner {
  readonly manager: string;
  readonly operation: string;
}

/** Requests as the sources of fluxcd/pkg and argoproj/gitops-engine make them. What needs running instances is in long/clients/deployers.test.ts. */
describe('conformance: what Flux and Argo CD ask of a cluster', () => {
  let server: TestApiServer;
  let api: TestClient;

  before(async () => {
    server = await startTestApiServer();
    api = createTestClient(server.url, server.adminTls);
  });
  after(async () => {
    await api.close();
    await server.close();
  });

  const applyAsFlux = (object: ReturnType<typeof buildInstance>, query = '') =>
    api.send(
      'PATCH',
      `${instances}/${object.metadata.name}?fieldManager=kustomize-controller&force=true${query}`,
      object,
      typed('apply-patch+yaml'),
    );

  it('lets Flux distinguish new, changed and unchanged objects by a dry run', async () => {
    const wanted = buildInstance('a');
    assert.equal((await applyAsFlux(wanted, '&dryRun=All')).body.metadata.resourceVersion, undefined);
    const { body: made } = await applyAsFlux(wanted);
    assert.deepEqual((await applyAsFlux(wanted, '&dryRun=All')).body, made);
    const { body: changed } = await applyAsFlux(buildInstance('a', { running: false }), '&dryRun=All');
    assert.deepEqual(
      [changed.metadata.resourceVersion, changed.spec['running']],
      [made.metadata.resourceVersion, false],
    );
    assert.deepEqual((await api.send('GET', `${instances}/a`)).body, made);
  });

  it('Flux takes over the fields of kubectl by a patch of managedFields, and so removes what Git does not have', async () => {
    const annotation = 'kubectl.kubernetes.io/last-applied-configuration';
    const { metadata, ...rest } = buildInstance('b', { description: 'by hand' });
    const byHand = { ...rest, metadata: { ...metadata, annotations: { [annotation]: '{}' } } };
    const { body } = await api.send('POST', `${instances}?fieldManager=kubectl-client-side-apply`, byHand);
    const ownersOf = (object: TestBody) =>
      (object.metadata as unknown as { managedFields: Owner[] }).managedFields; // every object has them
    const value = ownersOf(body).map((owner) => ({
      ...owner,
      manager: 'kustomize-controller',
      operation: 'Apply',
    }));
    const patch = [
      { op: 'remove', path: `/metadata/annotations/${annotation.replace('/', '~1')}` },
      { op: 'replace', path: '/metadata/managedFields', value },
    ];
    const cleaned = await api.send(
      'PATCH',
      `${instances}/b?fieldManager=kustomize-controller`,
      patch,
      typed('json-patch+json'),
    );
    assert.equal(cleaned.code, 200, cleaned.text);
    const { body: applied } = await applyAsFlux(buildInstance('b'));
    const owners = ownersOf(applied).map(({ manager, operation }) => `${manager} ${operation}`);
    assert.deepEqual([applied.spec, owners], [{ image: 'busybox' }, ['kustomize-controller Apply']]);
  });

  it('lets Flux and Argo CD impersonate a ServiceAccount by its name, with its groups', async () => {
    const post = (plural: string, object: object) =>
      api.send('POST', `/apis/${rbac}/v1/namespaces/default/${plural}`, object);
    const bind = (kind: string, name: string, subject: object) =>
      post('rolebindings', {
        metadata: { name },
        roleRef: { apiGroup: rbac, kind, name },
        subjects: [subject],
      });
    const rules = [
      { apiGroups: [''], resources: ['serviceaccounts'], resourceNames: ['apps'], verbs: ['impersonate'] },
    ];
    await post('roles', { metadata: { name: 'act' }, rules });
    await bind('Role', 'act', { kind: 'User', name: 'flux' });
    await bind('ClusterRole', 'view', { kind: 'Group', name: 'system:serviceaccounts:default' });
    const flux = createTestClient(server.url, await server.tlsFor('flux'));
    const listAs = async (account: string, more = {}) =>
      (
        await flux.send('GET', instances, undefined, {
          'impersonate-user': `system:serviceaccount:${account}`,
          ...more,
        })
      ).code;
    try {
      const codes = [
        await listAs('default:apps'),
        await listAs('default:other'),
        await listAs('muster-system:apps'),
      ];
      assert.deepEqual(
        [...codes, await listAs('default:apps', { 'impersonate-group': 'system:masters' })],
        [200, 403, 403, 403],
      );
    } finally {
      await flux.close();
    }
  });

  it('Argo CD does not treat the Pod of an Instance as an object that it manages', async () => {
    const { metadata, ...rest } = buildInstance('d');
    const marks = {
      labels: { 'app.kubernetes.io/instance': 'shop' },
      annotations: { 'argocd.argoproj.io/tracking-id': 'shop' },
    };
    const { body: instance } = await api.send('POST', instances, {
      ...rest,
      metadata: { ...metadata, ...marks },
    });
    const { body: pod } = await api.send('GET', '/api/v1/namespaces/default/pods/d');
    const { annotations, ownerReferences } = pod.metadata as unknown as {
      annotations?: object;
      ownerReferences: { uid: string }[];
    }; // of any object
    assert.deepEqual(
      [annotations, ownerReferences.map(({ uid }) => uid)],
      [undefined, [instance.metadata.uid]],
    );
  });
});
