import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { musterProgram } from '../../../scripts/lab/musterd-program.ts';
import type { MemberStatusStray } from '../../../src/api/generated/member.ts';
import { clusterGroups, clusters, instances, members } from '../../../src/api/generated/resources.ts';
import { clusterName, discardStraysAnnotation } from '../../../src/api/names.ts';
import { createClusterApi, type ClusterApiConnection } from '../../../src/runtime/create-cluster-api.ts';
import { startTestApiServer, type TestApiServer } from '../../support/apiserver/api-server.ts';
import { eventually } from '../../support/eventually.ts';

// mocha's limit for each test ends what hangs; a limit for the whole file would depend on the files before it.
const { signal } = new AbortController();

interface Result {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

const uid = '0a1b2c3d-0a1b-4c3d-8e4f-0a1b2c3d4e5f';

describe('cli: muster cluster', function () {
  this.timeout(60_000);
  let server: TestApiServer;
  let clusterApi: ClusterApiConnection;
  let directory: string;

  before(async () => {
    server = await startTestApiServer();
    clusterApi = createClusterApi({ server: server.url, ...server.adminTls });
    directory = await mkdtemp(path.join(tmpdir(), 'muster-cli-'));
    await writeFile(path.join(directory, 'kubeconfig'), formatKubeconfig(server), { mode: 0o600 });
    for (const [name, address] of [
      ['n1', '192.0.2.1:8443'],
      ['n2', '192.0.2.2:8443'],
    ] as const) {
      const { apiVersion, kind } = members;
      await clusterApi.create(members, { apiVersion, kind, metadata: { name }, spec: { address } }, signal);
      const joined = { status: { id: name.slice(1) } };
      await clusterApi.mergePatch(members, { name }, joined, { subresource: 'status' }, signal);
    }
  });

  after(async () => {
    await clusterApi.close();
    await server.close();
    await rm(directory, { recursive: true, force: true });
  });

  function muster(args: readonly string[], input = ''): Promise<Result> {
    const env = { ...process.env, KUBECONFIG: path.join(directory, 'kubeconfig') };
    const [program, ...first] = musterProgram();
    return new Promise((resolve) => {
      const child = execFile(
        program,
        [...first, ...args],
        { env, timeout: 30_000 },
        (error, stdout, stderr) => {
          resolve({ code: error === null ? 0 : Number(error.code), stdout, stderr });
        },
      );
      child.stdin?.end(input);
    });
  }

  async function run(...args: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await muster(args);
    assert.equal(code, 0, stderr);
    return stdout;
  }

  async function refuse(args: readonly string[], message: RegExp, input?: string): Promise<void> {
    const { code, stderr } = await muster(args, input);
    assert.equal(code, 2, stderr);
    assert.match(stderr, message);
  }

  it('lists and shows the members', async () => {
    assert.match(await run('cluster', 'list'), /^NAME +URL .*\nn1 +https:\/\/192\.0\.2\.1:8443 /);
    assert.match(await run('cluster', 'show', 'n2'), /^apiVersion: muster\.dev\/v1alpha1\nkind: Member\n/);
    assert.match((await muster(['cluster', 'show'])).stderr, /the cluster has no Cluster object yet/);
    await refuse(['cluster', 'show', 'n3'], /member "n3" does not exist; the members are n1, n2/);
  });

  it('creates, lists and revokes join tokens', async () => {
    const token = await run('cluster', 'add', 'n9', '--quiet');
    assert.match(token, /^[\w+/=]+\n$/);
    assert.match(await run('cluster', 'list-tokens'), /n9 +20\S+Z +unused/);
    const shown = JSON.parse(await run('cluster', 'list-tokens', '-o', 'json')) as { items: object[] };
    assert.deepEqual(Object.keys(shown.items[0] ?? {}), ['apiVersion', 'kind', 'metadata', 'status']);
    await run('cluster', 'revoke-token', 'n9');
    assert.doesNotMatch(await run('cluster', 'list-tokens'), /n9/);
    await refuse(['cluster', 'revoke-token', 'n9'], /no join token found for member n9/);
    await refuse(['cluster', 'add', 'n1'], /already has a member named n1/);
  });

  it('edits the roles, settings and failure domain of a member, and rejects a database role', async () => {
    await run('cluster', 'role', 'add', 'n1', 'control-plane,event-hub');
    await run('cluster', 'role', 'remove', 'n1', 'event-hub');
    await run('cluster', 'set', 'n1', 'scheduler.instance', 'manual');
    await run('cluster', 'set', 'n1', 'user.rack', '7');
    await run('cluster', 'failure-domain', 'set', 'n1', 'az2');
    assert.equal(await run('cluster', 'failure-domain', 'get', 'n1'), 'az2\n');
    const stored = await clusterApi.get(members, { name: 'n1' }, signal);
    assert.deepEqual(stored?.spec, {
      address: '192.0.2.1:8443',
      roles: ['control-plane'],
      scheduling: 'manual',
      config: { 'user.rack': '7' },
      failureDomain: 'az2',
    });
    await run('cluster', 'unset', 'n1', 'user.rack');
    await run('cluster', 'failure-domain', 'unset', 'n1');
    assert.equal(await run('cluster', 'get', 'n1', 'user.rack'), '\n');
    assert.equal(await run('cluster', 'get', 'n1', 'failure_domain'), 'default\n');
    await refuse(['cluster', 'role', 'add', 'n1', 'database-voter'], /assigned automatically/);
    await refuse(['cluster', 'set', 'n1', 'nonsense', '1'], /no setting "nonsense"/);
  });

  it('accepts key=value arguments, and cluster-wide settings', async () => {
    await run('cluster', 'set', 'n1', 'user.rack=8', 'description=front');
    assert.equal(await run('cluster', 'get', 'n1', 'user.rack'), '8\n');
    await run('cluster', 'unset', 'n1', 'user.rack');
    const { apiVersion, kind } = clusters;
    await clusterApi.create(clusters, { apiVersion, kind, metadata: { name: clusterName } }, signal);
    await run('cluster', 'set', 'cluster.max_voters', '5');
    await run('cluster', 'set', 'cluster.max_standby=1', 'cluster.offline_threshold=30');
    const stored = await clusterApi.get(clusters, { name: clusterName }, signal);
    assert.deepEqual(stored?.spec, { maxVoters: 5, maxStandby: 1, offlineThresholdSeconds: 30 });
    await run('cluster', 'unset', 'cluster.max_voters');
    assert.equal(await run('cluster', 'get', 'cluster.max_voters'), '3\n');
    await refuse(['cluster', 'get', 'cluster.nonsense'], /the cluster has no setting "cluster\.nonsense"/);
    await refuse(['cluster', 'get', 'n1', 'nonsense'], /a member has no setting "nonsense"/);
    await refuse(['cluster', 'set', 'n1'], /specify what to set: n1 KEY=VALUE/);
  });

  it('manages cluster groups', async () => {
    await run('cluster', 'group', 'create', 'gpu', '--description', 'with cards');
    await run('cluster', 'group', 'create', 'default');
    await run('cluster', 'group', 'add', 'n2', 'gpu');
    assert.match(await run('cluster', 'group', 'list'), /gpu +with cards +n2\n/);
    await refuse(['cluster', 'group', 'delete', 'gpu'], /still has the members n2/);
    await run('cluster', 'group', 'remove', 'n2', 'gpu');
    await refuse(['cluster', 'group', 'remove', 'n2', 'default'], /is the only group of member "n2"/);
    await refuse(
      ['cluster', 'group', 'assign', 'n2', 'default,nope'],
      /group "nope" does not exist; the groups are/,
    );
    await run('cluster', 'group', 'delete', 'gpu');
    assert.equal(await clusterApi.get(clusterGroups, { name: 'gpu' }, signal), undefined);
  });

  it('edits from standard input, and reports the position of an error', async () => {
    const { code, stderr } = await muster(
      ['cluster', 'edit', 'n2'],
      'address: 192.0.2.2:8443\ndescription: back\n',
    );
    assert.equal(code, 0, stderr);
    assert.equal((await clusterApi.get(members, { name: 'n2' }, signal))?.spec.description, 'back');
    await refuse(['cluster', 'edit', 'n2'], /invalid YAML/, 'a: [1\n');
    const wrong = await muster(['cluster', 'edit', 'n2'], 'address: 192.0.2.2:8443\nscheduling: never\n');
    assert.equal(wrong.code, 1);
    assert.match(wrong.stderr, /spec\.scheduling: Unsupported value: "never"/);
  });

  const buildStray = (name: string): MemberStatusStray => {
    const metadata = { name, namespace: 'default', uid, labels: { tier: 'front' } };
    const lost = { apiVersion: instances.apiVersion, kind: 'Instance', metadata, spec: { image: 'busybox' } };
    const manifest = JSON.stringify({ ...lost, status: { member: 'n2', epoch: 2 } });
    const id = `default_${name}_1`;
    return { id, namespace: 'default', name, state: 'Running', reason: 'Unknown', manifest };
  };
  const reportStrays = (...names: readonly string[]) => {
    const status = { strays: names.map(buildStray) };
    return clusterApi.mergePatch(members, { name: 'n2' }, { status }, { subresource: 'status' }, signal);
  };

  it('lists stray instances', async () => {
    await reportStrays('web');
    assert.match(await run('stray', 'list'), /^ID .*\ndefault_web_1 +default +web +n2 +Running +Unknown/);
    await refuse(['stray', 'adopt', 'nope'], /no host has a stray "nope"/);
    await refuse(['stray', 'discard', 'web'], /stdin is not a terminal; to confirm, pass --yes/);
  });

  it('adopts a stray instance', async () => {
    await run('stray', 'adopt', 'default/web');
    const found = await clusterApi.get(instances, { namespace: 'default', name: 'web' }, signal);
    assert.deepEqual([found?.metadata.uid, found?.metadata.labels], [uid, { tier: 'front' }]);
    assert.deepEqual([found?.status?.member, found?.status?.epoch], ['n2', 2]);
    await refuse(
      ['stray', 'adopt', 'web'],
      /instance default\/web already exists in the cluster; delete that instance before adopting the stray/,
    );
  });

  it('adopts the other strays although the name of one is taken', async () => {
    await reportStrays('web', 'worker');
    await refuse(
      ['stray', 'adopt', '--all'],
      /instance default\/web already exists in the cluster; delete that instance before adopting the stray/,
    );
    const worker = { namespace: 'default', name: 'worker' };
    assert(await clusterApi.get(instances, worker, signal));
    await clusterApi.delete(instances, worker, {}, signal);
  });

  it('discards a stray, and waits until its host has removed it', async () => {
    const discarding = muster(['stray', 'discard', 'default_web_1', '--yes']);
    const asked = await eventually('n2 is told', 20_000, async () => {
      const annotations = (await clusterApi.get(members, { name: 'n2' }, signal))?.metadata.annotations;
      assert(annotations !== undefined);
      return annotations;
    });
    assert.deepEqual(asked, { [discardStraysAnnotation]: 'default_web_1' });
    const patch = { status: { strays: null } };
    await clusterApi.mergePatch(members, { name: 'n2' }, patch, { subresource: 'status' }, signal);
    const { code, stderr } = await discarding;
    assert.equal(code, 0, stderr);
    assert.match(stderr, /default_web_1 removed from n2/);
    await clusterApi.delete(instances, { namespace: 'default', name: 'web' }, {}, signal);
  });

  it("adds and removes devices with LXD's syntax", async () => {
    const name = { namespace: 'default', name: 'devices' };
    const { apiVersion, kind } = instances;
    await clusterApi.create(
      instances,
      { apiVersion, kind, metadata: name, spec: { image: 'busybox' } },
      signal,
    );
    const scratch = [
      'device',
      'add',
      'devices',
      'scratch',
      'disk',
      'source=tmpfs:',
      'path=/scratch',
    ] as const;
    assert.match((await muster(['config', ...scratch])).stderr, /a tmpfs needs a size/);
    await run('config', ...scratch, 'size=1GiB');
    await refuse(
      ['config', ...scratch],
      /devices already has a device scratch; "muster config device remove"/,
    );
    assert.match(await run('config', 'device', 'show', 'devices'), /^scratch:\n {2}type: disk\n/);
    await run('config', 'device', 'remove', 'devices', 'scratch');
    await refuse(
      ['config', 'device', 'remove', 'devices', 'eth0'],
      /has no device eth0; to mask a profile's device/,
    );
    await clusterApi.delete(instances, name, {}, signal);
  });

  it('replaces a CPU set with a CPU count', async () => {
    const name = { namespace: 'default', name: 'limited' };
    const { apiVersion, kind } = instances;
    const spec = { image: 'busybox', resources: { cpuSet: '0-1', memory: '1Gi' } };
    await clusterApi.create(instances, { apiVersion, kind, metadata: name, spec }, signal);
    await run('config', 'set', 'limited', 'limits.cpu=2');
    const stored = await clusterApi.get(instances, name, signal);
    assert.deepEqual(stored?.spec.resources, { cpus: 2, memory: '1Gi' });
    await clusterApi.delete(instances, name, {}, signal);
  });

  it('requires confirmation for a forced removal', async () => {
    await refuse(['cluster', 'remove', 'n2', '--force'], /stdin is not a terminal; to confirm, pass --yes/);
    assert(await clusterApi.get(members, { name: 'n2' }, signal));
  });

  it('removes a member', async () => {
    const { code, stderr } = await muster(['cluster', 'rm', 'n2']);
    assert.equal(code, 0, stderr);
    assert.match(stderr, /Member n2 removed/);
  });

  it('offers shell completion for commands and object names', async () => {
    assert.match(await run('completion', 'bash'), /complete -F _muster muster/);
    assert.match(await run('__complete', '--', 'cluster', 'r'), /^revoke-token\t/);
    assert.match(await run('__complete', '--', 'cluster', 'show', 'n'), /^n1\tmember\n/);
    assert.equal(await run('__complete', '--', 'list', '-n', 'de'), 'default\tnamespace\n');
  });
});

function formatKubeconfig({ url, adminTls }: TestApiServer): string {
  const encode = (text: string): string => Buffer.from(text).toString('base64');
  return JSON.stringify({
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': 'test',
    contexts: [{ name: 'test', context: { cluster: 'test', user: 'test' } }],
    clusters: [
      { name: 'test', cluster: { server: url, 'certificate-authority-data': encode(adminTls.caPem) } },
    ],
    users: [
      {
        name: 'test',
        user: {
          'client-certificate-data': encode(adminTls.certPem),
          'client-key-data': encode(adminTls.keyPem),
        },
      },
    ],
  });
}
