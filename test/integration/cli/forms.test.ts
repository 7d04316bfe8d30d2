import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { musterProgram } from '../../../scripts/lab/musterd-program.ts';
import { tryCommand, type CommandResult } from '../../../scripts/lab/run-command.ts';
import { images, instances, networks, profiles, storagePools } from '../../../src/api/generated/resources.ts';
import { createClusterApi, type ClusterApiConnection } from '../../../src/runtime/create-cluster-api.ts';
import { startTestApiServer, type TestApiServer } from '../../support/apiserver/api-server.ts';
import { writeKubeconfig } from '../../support/clients/run-kubectl.ts';

const { signal } = new AbortController();
const namespace = 'default';
const devices = {
  eth0: { type: 'nic', nic: { network: 'br' } },
  root: { type: 'disk', disk: { path: '/', pool: 'local' } },
};
const stock =
  'devices: {eth0: {type: nic, nictype: bridged, parent: br}, root: {type: disk, path: /, pool: local}}';

describe("cli: LXD's YAML formats", function () {
  this.timeout(120_000);
  let server: TestApiServer;
  let clusterApi: ClusterApiConnection;
  let directory: string;
  let kubeconfig: string;

  before(async () => {
    server = await startTestApiServer();
    clusterApi = createClusterApi({ server: server.url, ...server.adminTls });
    directory = await mkdtemp(path.join(tmpdir(), 'muster-cli-'));
    kubeconfig = writeKubeconfig(directory, server.url, server.adminTls);
    for (const [resource, metadata, spec] of [
      [networks, { name: 'br' }, { type: 'bridge' }],
      [storagePools, { name: 'local' }, { driver: 'dir' }],
      [
        images,
        { name: 'busybox', namespace },
        { source: { url: 'https://images.invalid/a.tar', sha256: 'a'.repeat(64) } },
      ],
    ] as const) {
      const { apiVersion, kind } = resource;
      await clusterApi.create(
        resource as typeof profiles,
        { apiVersion, kind, metadata, spec: spec as object },
        signal,
      );
    }
  });

  after(async () => {
    await clusterApi.close();
    await server.close();
    await rm(directory, { recursive: true, force: true });
  });

  /** In the script, `$muster` is the program. */
  function shell(script: string, input = ''): Promise<CommandResult> {
    const start = `cd ${directory}; export KUBECONFIG=${kubeconfig}; muster='${musterProgram().join(' ')}'`;
    return tryCommand('bash', ['-ec', `${start}; ${script}`], { input, timeoutMs: 100_000 });
  }

  async function run(script: string, input = ''): Promise<CommandResult> {
    const result = await shell(script, input);
    assert.equal(result.code, 0, result.stderr);
    return result;
  }

  const readProfile = async (name: string) =>
    (await clusterApi.get(profiles, { namespace, name }, signal))?.spec;

  it('creates a profile from standard input, and leaves it as it is unless an edit is understood', async () => {
    await run('$muster profile create stock limits.cpu=2', `config: {limits.cpu: 0-1}\n${stock}`);
    const spec = { resources: { cpus: 2 }, devices };
    assert.deepEqual(await readProfile('stock'), spec);
    const misspelt = await shell('$muster profile edit stock', 'resources: {memroy: 2Gi}');
    assert.match(
      misspelt.stderr,
      /standard input:1: unknown key "memroy" in resources; did you mean "memory"/,
    );
    const invalid = await shell('$muster profile edit stock', 'name: x\nconfig:\n  limits.cpu.priority: 99');
    assert.match(invalid.stderr, /standard input:3: refused: .*spec.resources.cpuPriority/);
    assert.equal((await run('$muster profile edit stock', '# nothing\n')).stderr, 'Nothing changed.\n');
    await run('$muster profile show stock | $muster profile edit stock');
    await run(
      '$muster profile edit stock',
      JSON.stringify(await clusterApi.get(profiles, { namespace, name: 'stock' }, signal)),
    );
    assert.deepEqual(await readProfile('stock'), spec);
  });

  it('reads a value of "-" from standard input', async () => {
    await run(
      '$muster profile create dash </dev/null; $muster profile set dash user.user-data -',
      '#cloud-config\n',
    );
    await run('echo 2 | $muster profile set dash user.a=b limits.cpu=-');
    assert.match((await shell('$muster profile set dash user.a -')).stderr, /standard input, which is empty/);
    assert.deepEqual(await readProfile('dash'), {
      cloudInit: { userData: '#cloud-config\n' },
      resources: { cpus: 2 },
      config: { 'user.a': 'b' },
    });
  });

  it('creates an instance from standard input, with flags on top, and finds it as lxc would', async () => {
    const input = `config: {limits.memory: 1GiB, user.team: blue}\nprofiles: []\n${stock}`;
    await run(
      '$muster create busybox web1 --no-wait --no-profiles -c user.team=green -d root,size=1GiB',
      input,
    );
    assert.deepEqual((await clusterApi.get(instances, { namespace, name: 'web1' }, signal))?.spec, {
      image: 'busybox',
      running: false,
      profiles: [],
      resources: { memory: '1Gi' },
      config: { 'user.team': 'green' },
      devices: { ...devices, root: { type: 'disk', disk: { ...devices.root.disk, size: '1GiB' } } },
    });
    assert.equal((await run(`$muster list -c n -o csv 'w.*[0-9]$' 'user.team=gr.*'`)).stdout, 'web1\n');
    assert.match((await shell('$muster list web1/snap0')).stderr, /names a snapshot/);
    assert.match((await shell('$muster list status=runing')).stderr, /did you mean running/);
    assert.match(
      (await shell('$muster volume list remote:')).stderr,
      /storage pool "remote:" does not exist/,
    );
  });

  it('accepts the output of each show command as input to the matching edit command', async () => {
    await run('$muster network acl create www; $muster volume create local data');
    for (const [command, name] of [
      ['network', 'br'],
      ['storage', 'local'],
      ['volume', 'local data'],
      ['network acl', 'www'],
    ])
      await run(
        `$muster ${command} show ${name} >a; $muster ${command} edit ${name} <a; $muster ${command} show ${name} | cmp - a`,
      );
  });

  it('does not consume the stdin of a shell loop, and does not block on an idle pipe', async () => {
    const loop = 'while read -r name; do $muster profile create "$name"; done';
    await run(`printf 'a1\\na2\\n' | ${loop}; printf 'b1\\nb2\\n' >names; ${loop} <names`);
    const { stderr } = await run('mkfifo silent; exec <>silent; $muster profile create c1; true');
    assert.match(stderr, /nothing arrived on standard input/);
    for (const name of ['a1', 'a2', 'b1', 'b2', 'c1']) assert.deepEqual(await readProfile(name), {}, name);
    for (const object of ['kind: Image', '{"kind":"Image"}'])
      await run(`echo '${object}' | { $muster profile create e${object.length}; grep Image; }`);
    assert.match(
      (await shell('echo words | $muster profile create d1')).stderr,
      /expected a map of settings/,
    );
  });
});
