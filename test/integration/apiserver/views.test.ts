import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestClient, createTestClient } from '../../support/apiserver/api-client.ts';
import { type TestApiServer, startTestApiServer } from '../../support/apiserver/api-server.ts';
import { type Tenant, createTenant } from '../../support/apiserver/tenant.ts';
import { createKubectl, succeed } from '../../support/clients/run-kubectl.ts';
import { eventually } from '../../support/eventually.ts';
import { waitUntil } from '../../support/wait-until.ts';

const muster = '/apis/muster.dev/v1alpha1';
const instances = `${muster}/namespaces/default/instances`;
const ready = {
  type: 'Ready',
  reason: 'Ready',
  message: 'all is well',
  lastTransitionTime: '2026-01-01T00:00:00Z',
};
const merge = { 'content-type': 'application/merge-patch+json' };

describe('apiserver: Instances as Pods, and Members as Nodes', function () {
  this.timeout(60_000);
  let directory = '';
  let server: TestApiServer;
  let api: TestClient;
  let tenant: Tenant;

  before(async () => {
    server = await startTestApiServer();
    api = createTestClient(server.url, server.adminTls);
    directory = mkdtempSync(join(tmpdir(), 'muster-views-'));
    tenant = await createTenant({ ...server, namespace: 'shop' });
    const annotations = {
      'kubectl.kubernetes.io/last-applied-configuration': '{}',
      'meta.helm.sh/release-name': 'shop',
      'prometheus.io/scrape': 'true',
    };
    const make = async (name: string, spec: object, status: object): Promise<void> => {
      const metadata = { name, labels: { app: name }, annotations };
      const head = { apiVersion: 'muster.dev/v1alpha1', kind: 'Instance' };
      assert.equal(
        (await api.send('POST', instances, { ...head, metadata, spec: { image: 'debian', ...spec } })).code,
        201,
      );
      const { code, text } = await api.send('PATCH', `${instances}/${name}/status`, { status }, merge);
      assert.equal(code, 200, text);
    };
    const addresses = [{ interface: 'eth0', family: 'inet', address: '10.1.2.3' }];
    const conditions = [{ ...ready, status: 'True' }];
    await make('web', {}, { state: 'Running', member: 'n1', addresses, conditions });
    await make('db', { running: false }, { state: 'Stopped', member: 'n2' });
    const head = { apiVersion: 'muster.dev/v1alpha1', kind: 'Member' };
    const spec = { address: '10.0.0.1:8443', scheduling: 'group' };
    assert.equal(
      (await api.send('POST', `${muster}/members`, { ...head, metadata: { name: 'n1' }, spec })).code,
      201,
    );
    const status = { state: 'Online', version: '1.2.3', roles: ['database-leader'], addresses: ['10.0.0.1'] };
    assert.equal((await api.send('PATCH', `${muster}/members/n1/status`, { status }, merge)).code, 200);
  });
  after(async () => {
    rmSync(directory, { recursive: true, force: true });
    await tenant.close();
    await api.close();
    await server.close();
  });

  const kubectl = (program = 'kubectl') => createKubectl(directory, server.url, server.adminTls, program);
  const run = (line: string) => succeed(kubectl(), line.split(' '));

  for (const program of ['kubectl-1.27', 'kubectl-1.32', 'kubectl']) {
    it(`lists Pods and Nodes with ${program}`, async () => {
      const list = async (line: string) => {
        const [head = '', ...rows] = (await succeed(kubectl(program), line.split(' '))).trim().split('\n');
        return [head, ...rows].map((row) =>
          row
            .replaceAll(/ +/g, ' ')
            .replace(/ \d+m?s /, ' 1s ')
            .replace(/ \d+m?s$/, ' 1s'),
        );
      };
      assert.deepEqual(await list('get pods -o wide'), [
        'NAME READY STATUS AGE IP NODE RESTARTS',
        'db 0/1 Stopped 1s n2 0',
        'web 1/1 Running 1s 10.1.2.3 n1 0',
      ]);
      assert.deepEqual(await list('get nodes'), [
        'NAME STATUS ROLES AGE VERSION',
        'n1 Ready database-leader 1s 1.2.3',
      ]);
    });
  }

  it('selects by label, member and phase', async () => {
    assert.equal(await run('get pods -l app=web -o name'), 'pod/web\n');
    assert.equal(await run('get pods --field-selector spec.nodeName=n2 -o name'), 'pod/db\n');
    assert.equal(await run('get pods -A --field-selector status.phase=Running -o name'), 'pod/web\n');
    assert.equal(await run('get nodes -l kubernetes.io/hostname=n1 -o name'), 'node/n1\n');
  });

  it('describes Pods and Nodes', async () => {
    assert.match(await run('describe pod web'), /^Node: +n1/m);
    assert.match(await run('describe node n1'), /^Non-terminated Pods: +\(1 in total\)/m);
    assert.match(await run('explain pod.status.phase'), /stopped on request\)/);
  });

  it("shows an Instance's annotations on its Pod, except those of deployment tools, with a different UID", async () => {
    const { body } = await api.send('GET', '/api/v1/namespaces/default/pods/web');
    const { body: instance } = await api.send('GET', `${instances}/web`);
    const { annotations, uid, ownerReferences } = body.metadata as unknown as Record<string, unknown>;
    assert.deepEqual(annotations, { 'prometheus.io/scrape': 'true' });
    assert.notEqual(uid, instance.metadata.uid);
    const owner = {
      apiVersion: 'muster.dev/v1alpha1',
      kind: 'Instance',
      name: 'web',
      uid: instance.metadata.uid,
    };
    assert.deepEqual(ownerReferences, [{ ...owner, controller: true }]);
    assert.doesNotMatch(await run('get all'), /pod\//);
  });

  it('sends changes to watchers', async () => {
    const child = kubectl().start(['get', 'pods', '-w', '-o', 'name']);
    let shown = '';
    child.stdout?.on('data', (chunk: Buffer) => (shown += String(chunk)));
    try {
      await waitUntil(() => assert.match(shown, /pod\/web/));
      await api.send('PATCH', `${instances}/db`, { metadata: { labels: { seen: 'yes' } } }, merge);
      await waitUntil(() => assert.equal(shown, 'pod/db\npod/web\npod/db\n'));
    } finally {
      child.kill();
    }
  });

  it('has another containerID for each run', async () => {
    const idAfter = async (change: object): Promise<string> => {
      await api.send('PATCH', `${instances}/web/status`, { status: change }, merge);
      return run('get pod web -o jsonpath={.status.containerStatuses[0].containerID}');
    };
    const first = await idAfter({ pid: 100, startedAt: '2026-01-01T00:00:00Z' });
    assert.match(first, /^muster:\/\/[\da-f]{64}$/);
    assert.equal(await idAfter({ diskID: 'other' }), first);
    const later = [await idAfter({ pid: 101 }), await idAfter({ startedAt: '2026-01-02T00:00:00Z' })];
    assert.equal(new Set([first, ...later]).size, 3);
  });

  it('names an unsupported subresource, and does not report the Node as missing', async () => {
    const { code, body } = await api.send('GET', '/api/v1/nodes/n1/proxy/metrics');
    assert.deepEqual([code, body.message], [404, 'the subresource nodes/proxy is not supported']);
  });

  it('cordons a member, and restores its previous scheduling setting on uncordon', async () => {
    const spec = async () => (await api.send('GET', `${muster}/members/n1`)).body.spec;
    assert.equal(await run('cordon n1'), 'node/n1 cordoned\n');
    assert.match(await run('get nodes'), /Ready,SchedulingDisabled/);
    assert.deepEqual(await spec(), { address: '10.0.0.1:8443', scheduling: 'manual' });
    assert.equal(await run('cordon n1'), 'node/n1 already cordoned\n');
    assert.equal(await run('uncordon n1'), 'node/n1 uncordoned\n');
    assert.deepEqual(await spec(), { address: '10.0.0.1:8443', scheduling: 'group' });
  });

  it('refuses any other change of a Pod or Node', async () => {
    const refuse = async (line: string) => {
      const { code, stderr } = await kubectl().run(line.split(' '));
      assert.equal(code, 1, line);
      return stderr;
    };
    assert.match(await refuse('label node n1 a=b'), /only a view of the Member n1/);
    assert.match(
      await refuse('delete pod web'),
      /only a view of the Instance with the same name.*"muster restart", or deleted with its disk: kubectl delete instance/,
    );
    assert.match(
      await refuse('run new --image=debian'),
      /only a view of the Instance.*kubectl explain instance/,
    );
    assert.equal((await api.send('GET', `${instances}/web`)).code, 200);
  });

  it("shows a user only what the user's permissions on Instances and Members allow", async () => {
    const rule = { verbs: ['get', 'list', 'patch'], apiGroups: [''], resources: ['pods', 'nodes'] };
    const rbac = '/apis/rbac.authorization.k8s.io/v1';
    await api.send('POST', `${rbac}/clusterroles`, { metadata: { name: 'pods' }, rules: [rule] });
    await api.send('POST', `${rbac}/clusterrolebindings`, {
      metadata: { name: 'pods' },
      subjects: [{ kind: 'User', name: tenant.user }],
      roleRef: { kind: 'ClusterRole', name: 'pods' },
    });
    const codes = [
      await tenant.api.send('GET', '/api/v1/namespaces/shop/pods'),
      await tenant.api.send('GET', '/api/v1/namespaces/default/pods'),
      await tenant.api.send('GET', '/api/v1/nodes'),
      await tenant.api.send('PATCH', '/api/v1/nodes/n1', { spec: { unschedulable: true } }, merge),
    ].map(({ code }) => code);
    assert.deepEqual(codes, [200, 403, 403, 403]);
  });

  it('keeps an Instance intact that waits for a finalizer while its namespace is deleted', async () => {
    await api.send('POST', '/api/v1/namespaces', { metadata: { name: 'passing' } });
    const place = `${muster}/namespaces/passing/instances`;
    const head = { apiVersion: 'muster.dev/v1alpha1', kind: 'Instance' };
    const metadata = { name: 'one', finalizers: ['example.com/wait'] };
    await api.send('POST', place, { ...head, metadata, spec: { image: 'debian' } });
    await api.send('DELETE', '/api/v1/namespaces/passing');
    await eventually('the deletion', 20_000, async () => {
      const { body } = await api.send('GET', `${place}/one`);
      assert.notEqual(body.metadata.deletionTimestamp, undefined);
      assert.deepEqual(body.spec, { image: 'debian' });
    });
    await api.send('PATCH', `${place}/one`, { metadata: { finalizers: null } }, merge);
    await eventually('the end', 20_000, async () => {
      assert.equal((await api.send('GET', '/api/v1/namespaces/passing')).code, 404);
    });
  });
});
