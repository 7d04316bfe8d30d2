import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, rm } from 'node:fs/promises';
import { createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';

import { runCommand, tryCommand } from '../../scripts/lab/run-command.ts';
import { root } from '../../scripts/root.ts';
import { tryMuster } from '../support/clients/run-muster.ts';
import { kubectlPath } from '../support/cluster.ts';
import { parsePage } from '../support/docs/parse-page.ts';
import { runPage } from '../support/docs/run-page.ts';
import { eventually } from '../support/eventually.ts';
import { createScratchCheckout } from '../support/scratch-checkout.ts';
import { buildInstance, buildList } from '../support/workloads/instances.ts';

const file = 'docs/how-to/try-manifests.md';
const { steps } = parsePage(file, readFileSync(path.join(root, file), 'utf8'));

const build = (kind: string, name: string, spec: object) => ({
  apiVersion: 'muster.dev/v1alpha1',
  kind,
  metadata: { name },
  spec,
});

describe('simulated: the demo', function () {
  this.bail(true); // each case continues from the previous one
  let home = '';
  let env: NodeJS.ProcessEnv = {};
  /** The address of every server in the manifests. */
  let address = '';
  let connections = 0;
  const server = createServer((socket) => {
    connections += 1;
    socket.destroy();
  });
  const at = (name: string) => path.join(home, name);
  const npm = (line: string) =>
    tryCommand('npm', ['--prefix', at('checkout'), ...line.split(' ')], { timeoutMs: 240_000 });
  const kubectl = (line: string, input = '') =>
    runCommand(kubectlPath, line.split(' '), { env, input, timeoutMs: 150_000 });
  const apply = (...objects: object[]) => kubectl('apply -f -', JSON.stringify(buildList(objects)));

  before(async () => {
    home = await mkdtemp(path.join(tmpdir(), 'muster-simulated-'));
    env = { ...process.env, KUBECACHEDIR: at('cache'), KUBECONFIG: at('checkout/.muster/kubeconfig') };
    await createScratchCheckout(at('checkout'));
    await mkdir(at('named'));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    address = `127.0.0.1:${(server.address() as AddressInfo).port}`; // it listens on TCP
  });
  after(async () => {
    server.close();
    await npm('run stop -- --purge');
    await rm(home, { recursive: true, force: true });
  });

  it('tries manifests as the how-to says', async () => {
    await runPage({ file, steps: steps.slice(0, -1) }, { directory: at('checkout'), env });
    assert.equal((await kubectl('get instances')).match(/^shop-\S+ +container +Running /gm)?.length, 3);
  });

  it('says "simulated" in the summary and on each Member, and stays simulated without the flag', async () => {
    const { code, stdout, stderr } = await npm('start -- --detach');
    assert.equal(code, 0, stderr);
    assert.match(stdout, /^This cluster is simulated/m);
    assert.equal((await kubectl('get members')).match(/ 127\.0\.0\.\d:.*simulated/g)?.length, 3);
    assert.equal((await npm('start -- --real --detach')).code, 2);
  });

  it('reports why exec and file transfers cannot work', async () => {
    await assert.rejects(kubectl('exec hello -- true'), /instance hello is simulated/);
    for (const line of ['exec hello -- true', 'file pull hello/etc/hostname -']) {
      const { code, stderr } = await tryMuster({ kubectlEnv: env }, line.split(' '));
      assert.match(stderr, /instance hello is simulated/);
      assert.notEqual(code, 0);
    }
  });

  it('starts instances whose images, pools and networks exist only elsewhere', async () => {
    const members = ['n1', 'n2', 'n3'].map((name) => ({ name, source: at(`named/${name}`) }));
    const onPool = (pool: string) => ({ root: { type: 'disk', disk: { path: '/', pool } } }) as const;
    await apply(
      build('ImageRemote', 'mirror', { url: `https://${address}` }),
      build('ImageRemote', 'registry', { url: `https://${address}`, protocol: 'oci' }),
      build('Image', 'pinned', {
        source: { url: `https://${address}/a.tar` },
        digest: `sha256:${'a'.repeat(64)}`,
      }),
      build('Image', 'vm', { type: 'virtual-machine', source: { remote: 'mirror', alias: 'debian/13' } }),
      build('Image', 'app', { source: { remote: 'registry', alias: 'nginx:latest' } }),
      build('StoragePool', 'data', { driver: 'dir', members }),
      build('StoragePool', 'tank', { driver: 'zfs' }),
      build('StoragePool', 'nas', { driver: 'nfs', nfs: { server: '127.0.0.1', path: '/srv' } }),
      build('Network', 'office', { type: 'macvlan', parent: 'absent0' }),
      build('Network', 'fabric', { type: 'bridge', bridge: { mode: 'vxlan' } }),
      buildInstance('db', {
        image: 'pinned',
        devices: onPool('data'),
        readiness: { command: ['pg_isready'] },
      }),
      buildInstance('vm', { image: 'vm', type: 'virtual-machine', devices: onPool('tank') }),
      buildInstance('app', { image: 'app', application: { command: ['nginx'] }, devices: onPool('nas') }),
      ...['office', 'fabric'].map((network) =>
        buildInstance(network, { devices: { eth0: { type: 'nic', nic: { network } } } }),
      ),
    );
    const ready = '{.items[*].status.conditions[?(@.type=="Ready")]}';
    await kubectl('wait --for=condition=Ready --timeout=2m instance db vm app office fabric').catch(
      async () => assert.fail(await kubectl(`get instances,storagepools,networks -o jsonpath=${ready}`)),
    );
  });

  it('refuses to use the other servers, programs and directories that manifests name', async () => {
    const url = `https://${address}`;
    const keys = ['accessKeyId', 'secretAccessKey', 'signingKey']
      .map((key) => `--from-literal=${key}=${'x'.repeat(32)}`)
      .join(' ');
    await kubectl(`create secret generic keys -n muster-system ${keys} --from-literal=url=${url}`);
    await kubectl(`patch cluster cluster --type=merge -p {"spec":{"gitServers":["${url}/"]}}`);
    const objects = [
      build('Notifier', 'ops', { secretName: 'keys', match: [{ kind: 'Instance' }] }),
      build('FenceDevice', 'bmc', {
        member: 'n3',
        agent: 'fence_dummy',
        options: { status_file: at('named/plug') },
      }),
      build('BackupSchedule', 'bucket', {
        to: `${url}/backups`,
        credentialsSecretName: 'keys',
        encryption: 'None',
        run: '1',
      }),
      build('BackupSchedule', 'directory', { to: at('named'), member: 'n1', encryption: 'None', run: '1' }),
      build('ClusterLink', 'paris', { type: 'public', addresses: [address], fingerprint: 'a'.repeat(64) }),
      build('GitRepository', 'shop', { url: `${url}/shop.git`, serviceAccountName: 'default' }),
    ];
    await apply(...objects);
    await apply(buildInstance('notified'));
    for (const { kind, metadata } of objects)
      await eventually(`refusal in ${kind} ${metadata.name}`, 120_000, async () =>
        assert.match(
          await kubectl(`get ${kind} ${metadata.name} -o jsonpath={.status}`),
          /cluster is simulated/,
        ),
      );
  });

  it('has touched no external server, program or directory named in manifests by the time it is removed', async () => {
    await runPage({ file, steps: steps.slice(-1) }, { directory: at('checkout'), env });
    assert.equal(existsSync(at('checkout/.muster')), false);
    assert.equal(connections, 0);
    assert.deepEqual(await readdir(at('named')), []);
  });
});
