import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { AuditEntry } from '../../../src/api/access/audit.ts';
import { type TestClient, createTestClient } from '../../support/apiserver/api-client.ts';
import { type TestApiServer, startTestApiServer } from '../../support/apiserver/api-server.ts';
import { createTenant, type Tenant } from '../../support/apiserver/tenant.ts';
import { musterAs, readRows, type Muster } from '../../support/clients/muster-as.ts';
import { eventually } from '../../support/eventually.ts';

const root = '/apis/muster.dev/v1alpha1';
const old = {
  stageTimestamp: '2020-01-01T00:00:00.000000Z',
  verb: 'delete',
  responseStatus: { code: 200 },
  user: { username: 'former' },
  objectRef: { resource: 'secrets', namespace: 'blue', name: 'old' },
  requestObject: { data: 'never told' },
};
const hostile = [
  old,
  { ...old, user: { username: 'eve\u001b]0;x\u0007\n\u009b2J\u202e  10.0.0.1' } },
  { ...old, user: null, sourceIPs: 7, objectRef: [], requestURI: { a: 1 } },
  { ...old, stageTimestamp: '2020-99-99T00:00:00Z' },
  [old],
].map((event) => JSON.stringify(event));

describe('cli: muster audit', function () {
  this.timeout(120_000);
  let server: TestApiServer;
  let api: TestClient;
  let tenant: Tenant;
  let directory: string;
  let admin: Muster;

  async function read(path: string, who = api): Promise<readonly string[]> {
    const { code, text, body } = await who.send('GET', `${root}${path}&member=member-1`);
    assert.equal(code, 200, text);
    return (body.items as unknown as AuditEntry[]).map(
      ({ verb, name = '-', code: result }) => `${verb} ${name} ${result}`,
    );
  }

  before(async () => {
    directory = mkdtempSync(join(tmpdir(), 'muster-audit-'));
    const path = join(directory, 'audit.log');
    writeFileSync(path, `${hostile.join('\n')}\n\u0000\u0000\n{"kind":"Event","torn`);
    server = await startTestApiServer({ audit: { path, maxBytes: 10_000_000, maxBackups: 2 } });
    api = createTestClient(server.url, server.adminTls);
    admin = musterAs(directory, server.url, server.adminTls);
    tenant = await createTenant({ ...server, namespace: 'blue' });
    const web = {
      apiVersion: 'muster.dev/v1alpha1',
      kind: 'Instance',
      metadata: { name: 'web' },
      spec: { image: 'i' },
    };
    await tenant.api.send('POST', tenant.path('instances'), web);
    await tenant.api.send('DELETE', `${tenant.path('instances')}/web?dryRun=All`);
    await tenant.api.send('DELETE', `${root}/namespaces/default/instances/db`);
    await api.send('DELETE', `${tenant.path('instances')}/web`, undefined, {
      'impersonate-user': tenant.user,
    });
    await eventually('last line', 10_000, async () =>
      assert.equal((await read('/auditevents?name=web')).length, 3),
    );
  });
  after(async () => {
    await tenant.close();
    await api.close();
    await server.close();
    rmSync(directory, { recursive: true, force: true });
  });

  it('says who changed what, when and from where', async () => {
    const rows = readRows(await admin('audit --kind inst --user blue-admin --verb create,delete --since 1H'));
    assert.match(rows[0] ?? '', /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ \| member-1 \| /);
    assert.deepEqual(
      rows.map((row) =>
        row
          .split(' | ')
          .slice(2)
          .join(' | ')
          .replace(/forbidden: .*/, '…'),
      ),
      [
        'blue-admin | 127.0.0.1 | create | blue | instances/web | 201',
        'blue-admin | 127.0.0.1 | delete | blue | instances/web | 200 (dry run)',
        'blue-admin | 127.0.0.1 | delete | default | instances/db | 403 instances.muster.dev "db" is …',
        'admin(as:blue-admin) | 127.0.0.1 | delete | blue | instances/web | 200',
      ],
    );
  });

  it('takes --since as kubectl does', async () => {
    const { code, stderr, stdout } = await admin('audit --user blue-admin --since 1h30m');
    assert.equal(code, 0, stderr);
    assert.match(stdout, /instances\/web/);
    // As months these would reach back to the entry of 2020.
    assert.deepEqual(readRows(await admin('audit --user former --since 600m')), []);
  });

  for (const [query, want] of [
    ['/auditevents?denied=true', ['delete db 403']],
    ['/auditevents?user=former', ['delete old 200']],
    ['/auditevents?user=former&since=2020-01-02T00:00:00Z', []],
    ['/auditevents?kind=pods&verb=create', ['create web 201']],
    ['/namespaces/blue/auditevents?kind=ns', ['create blue 201']],
    ['/namespaces/default/auditevents?verb=delete', ['delete db 403']],
    ['/auditevents?name=db&cursor=../../etc/passwd', ['delete db 403']],
  ] as const) {
    it(`filters ${query}`, async () => assert.deepEqual(await read(query), want));
  }

  it('shows a tenant its own namespace, and not an earlier one of that name', async () => {
    const muster = musterAs(directory, server.url, tenant.tls);
    const { stdout } = await muster('audit -n blue -o json');
    const entries = stdout
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line) as AuditEntry);
    assert.deepEqual(
      entries.map(({ name }) => name),
      ['blue', 'blue-admin', 'web', 'web', 'web'],
    );
    for (const scope of ['', '/namespaces/default']) {
      assert.equal((await tenant.api.send('GET', `${root}${scope}/auditevents?member=member-1`)).code, 403);
    }
  });

  it('is refused to a namespace editor, and to a permission on a single name', async () => {
    const editor = await createTenant({ ...server, namespace: 'blue', clusterRole: 'edit' });
    const rbac = '/apis/rbac.authorization.k8s.io/v1/namespaces/blue';
    const rules = [{ apiGroups: ['*'], resources: ['*'], verbs: ['*'], resourceNames: ['web'] }];
    await api.send('POST', `${rbac}/roles`, { metadata: { name: 'web' }, rules });
    const binding = {
      subjects: [{ kind: 'User', name: editor.user }],
      roleRef: { kind: 'Role', name: 'web' },
    };
    assert.equal(
      (await api.send('POST', `${rbac}/rolebindings`, { metadata: { name: 'web' }, ...binding })).code,
      201,
    );
    const { code } = await editor.api.send(
      'GET',
      `${editor.path('auditevents')}?fieldSelector=metadata.name=web`,
    );
    await editor.close();
    assert.equal(code, 403);
  });

  it('names the fields that changed, and no values', async () => {
    const secrets = '/api/v1/namespaces/default/secrets';
    await api.send('POST', secrets, { metadata: { name: 'login' }, stringData: { password: 'first' } });
    const many = Object.fromEntries(Array.from({ length: 25 }, (_, index) => [`k${10 + index}`, 'v']));
    const change = { metadata: { labels: { 'example.org/a': 'b' } }, stringData: { password: 'second' } };
    for (const patch of [change, change, { stringData: many }, { type: 'other' }])
      await api.send('PATCH', `${secrets}/login`, patch, { 'content-type': 'application/merge-patch+json' });
    await eventually('last line', 10_000, async () =>
      assert.equal((await read('/auditevents?name=login')).length, 5),
    );
    const first = Object.keys(many)
      .slice(0, 20)
      .map((key) => `data.${key}`);
    assert.deepEqual(
      readRows(await admin('audit --name login')).map((row) => row.split('secrets/login | ')[1]),
      [
        '201',
        '200 | data.password,metadata.labels["example.org/a"]',
        '200 | (no change)',
        `200 | ${first.join()} (5 more)`,
        '422',
      ],
    );
    const lines = (await admin('audit --name login -o json')).stdout.trimEnd().split('\n');
    assert.deepEqual(
      lines
        .map((line) => JSON.parse(line) as AuditEntry)
        .map((one) => [one.changedFields?.length, one.changedFieldCount]),
      [
        [undefined, undefined],
        [2, 2],
        [0, 0],
        [20, 25],
        [undefined, undefined],
      ],
    );
    assert.doesNotMatch(
      readFileSync(join(directory, 'audit.log'), 'utf8'),
      new RegExp(`second|${btoa('second')}`),
    );
  });

  for (const form of ['table', 'json']) {
    it(`lets nothing of a hostile log reach the terminal as ${form}`, async () => {
      const { code, stdout, stderr } = await admin(`audit -o ${form}`);
      assert.deepEqual([code, stderr], [0, 'muster: member member-1 has 4 unreadable line(s) in its log\n']);
      assert.match(stdout, /^[\n -~]+$/);
      assert.match(stdout, form === 'table' ? /eve\\u001b\S+10\.0\.0\.1 / : /"user":"eve\\u001b/);
      assert.doesNotMatch(stdout, /never told/);
    });
  }
});
