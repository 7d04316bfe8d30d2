// Each case gives Muster a secret, and waits until Muster has used it. Most uses fail, because errors are what quotes a value.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { musterdProgram } from '../../../scripts/lab/musterd-program.ts';
import { tryCommand } from '../../../scripts/lab/run-command.ts';
import { webPaths } from '../../../src/api/access/web-session.ts';
import { tryMuster, runMuster } from '../clients/run-muster.ts';
import { eventually } from '../eventually.ts';
import type { World } from '../fields/field-case.ts';
import { ask, serverAddressOf } from '../fields/world.ts';
import { createLxdClient } from '../lxd-api.ts';
import { startGitServer } from '../servers/git-server.ts';
import { createServerCertificate } from '../servers/pebble.ts';
import { startWebServer } from '../servers/web-server.ts';
import { makeTenant } from '../workloads/git-objects.ts';
import { buildSecret } from '../workloads/inputs.ts';
import { waitUntilReady } from '../workloads/instances.ts';
import type { Markers } from './markers.ts';

export interface Scene extends World {
  readonly markers: Markers;
  /** A server that refuses every request, and repeats its credentials in the answer. */
  readonly url: string;
  /** Waits until that server has got the marker of this input. */
  readonly untilSent: (input: string) => Promise<void>;
}

export interface InputCase {
  readonly inputs: readonly string[];
  /** `mark` returns the marker of an input. */
  readonly use: (scene: Scene, mark: (input: string) => string) => Promise<void>;
}

const system = 'muster-system';
const muster = ({ cluster }: Scene, line: string, ...more: string[]) =>
  runMuster(cluster, [...line.split(' '), ...more]);
const apply = ({ cluster }: Scene, kind: string, name: string, spec: object, namespace?: string) =>
  cluster.apply({ apiVersion: 'muster.dev/v1alpha1', kind, metadata: { name, namespace }, spec });
const store = ({ cluster }: Scene, name: string, values: Record<string, string>, namespace = system) =>
  cluster.apply({ ...buildSecret(name, values), metadata: { name, namespace } });
const patchCluster = ({ cluster }: Scene, spec: object) =>
  cluster.kubectl(['patch', 'cluster/cluster', '--type=merge', '-p', JSON.stringify({ spec })]);
const untilStatus = ({ cluster }: Scene, object: string, wanted: RegExp) =>
  eventually(`the status of ${object}`, 60_000, async () =>
    assert.match(await cluster.kubectl(['get', ...object.split(' '), '-o=jsonpath={.status}']), wanted),
  );

const seedInputs = ['userDataFrom', 'vendorDataFrom', 'networkConfigFrom', 'sshKeys.*.valueFrom'].map(
  (field) => `Instance.spec.cloudInit.${field}.secretKeyRef.name`,
);
const secretInputs = ['env.*.valueFrom.secretKeyRef', 'envFrom.*.secretRef', 'files.*.secretRef'].map(
  (field) => `Instance.spec.${field}.name`,
);
const literalInputs = ['env', 'cloudInit.userData', 'cloudInit.vendorData', 'application.environment'].map(
  (field) => `Instance.spec.${field}`,
);

const instanceCases: readonly InputCase[] = [
  {
    inputs: [...seedInputs, ...secretInputs],
    async use(scene, mark) {
      const [user, vendor, network, ssh] = seedInputs.map(mark);
      const [one, all, file] = secretInputs.map(mark);
      const seed = {
        user: `#!/bin/sh\n# ${user}`,
        vendor: `#!/bin/sh\n# ${vendor}`,
        network: `version: 2 # ${network}`,
      };
      await store(scene, 'inputs', { ...seed, ssh: `ssh-ed25519 AAAA ${ssh}`, one, file }, 'default');
      await store(scene, 'variables', { ALL: all }, 'default');
      const from = (key: string) => ({ secretKeyRef: { name: 'inputs', key } });
      await apply(scene, 'Instance', 'secrets', {
        image: 'busybox',
        cloudInit: {
          userDataFrom: from('user'),
          vendorDataFrom: from('vendor'),
          networkConfigFrom: from('network'),
          sshKeys: [{ valueFrom: from('ssh') }],
        },
        env: [{ name: 'ONE', valueFrom: from('one') }],
        envFrom: [{ secretRef: { name: 'variables' } }],
        files: [{ path: '/run/inputs', secretRef: { name: 'inputs' } }],
      });
      // The member has written the seed, although this image cannot read it.
      await untilStatus(scene, 'instance/secrets', /CloudInitMissing/);
      const seen = await muster(
        scene,
        'exec secrets -- sh -c',
        'echo $ONE $ALL $(cat /run/inputs/file); sleep 1',
      );
      assert.equal(seen, `${one} ${all} ${file}\n`);
    },
  },
  {
    inputs: [...literalInputs, 'muster create --env', 'muster launch --env'],
    async use(scene, mark) {
      const [value, user, vendor, lines] = literalInputs.map(mark);
      await apply(scene, 'Profile', 'literals', {
        env: [{ name: 'ONE', value }],
        cloudInit: { userData: `#!/bin/sh\n# ${user}`, vendorData: `#!/bin/sh\n# ${vendor}` },
      });
      const application = { command: ['sleep', '600'], environment: { LINES: `${lines}\n` } };
      await apply(scene, 'Instance', 'application', { image: 'busybox', application });
      await waitUntilReady(scene.cluster, ['application']);
      const [created, launched] = ['create', 'launch'].map((verb) => mark(`muster ${verb} --env`));
      await muster(scene, `create busybox stopped -e TWO=${created}`);
      await muster(scene, `launch busybox literals -p default -p literals -e TWO=${launched}`);
      assert.equal(
        await muster(scene, 'exec literals -- sh -c', 'echo $ONE $TWO; sleep 1'),
        `${value} ${launched}\n`,
      );
    },
  },
  {
    inputs: ['muster exec --env', 'muster shell --env', 'lxc exec --env', "an exec's input"],
    async use(scene, mark) {
      const { cluster, markers } = scene;
      await muster(scene, 'launch busybox shell');
      const [typed, shell, lxc, input] = this.inputs.map(mark);
      const words = [
        'exec',
        'shell',
        '--env',
        `A=${typed}`,
        '--',
        'sh',
        '-c',
        'cat; echo $A; : >/begun; until [ -e /seen ]; do sleep 0.1; done',
      ];
      const running = runMuster(cluster, words, { input });
      await eventually('its start', 60_000, () => muster(scene, 'exec shell -- test -e /begun'));
      markers.scanProcesses();
      const clients = readFileSync(`/proc/${process.pid}/task/${process.pid}/children`, 'utf8').split(' ');
      const { stdout: lines } = await tryCommand('ps', ['-ww', '-o', 'args=', ...clients.filter(Boolean)]);
      await muster(scene, 'exec shell -- touch /seen');
      assert.match(lines, /^muster$/m);
      assert.equal(await running, `${input}${typed}\n`);
      await tryMuster(cluster, ['shell', 'shell', '--env', `A=${shell}`], { input: 'sleep 1; exit\n' });
      const client = createLxdClient(`${cluster.lab.member(1).dataDirectory}/lxd/unix.socket`);
      const body = { command: ['sh', '-c', 'sleep 1; exit ${#A}'], environment: { A: lxc } };
      assert.deepEqual(await client.call('POST', '/1.0/instances/shell/exec', body), { return: lxc.length });
    },
  },
];

const outboundCases: readonly InputCase[] = [
  {
    inputs: ['secretName', 'webhookSecretName', 'decryptionSecretName']
      .map((field) => `GitRepository.spec.${field}`)
      .concat('a Secret in a commit'),
    async use(scene, mark) {
      const [password, token, key, committed] = this.inputs.map(mark);
      const server = scene.cleanUp.use(await startGitServer({ host: serverAddressOf(scene) }));
      const repository = await server.create('site');
      await repository.commit({
        'db.yaml': `apiVersion: v1\nkind: Secret\nstringData: { password: *${committed} }`,
      });
      await makeTenant(scene.api, 'git');
      await patchCluster(scene, { gitServers: [server.url, scene.url] });
      await store(scene, 'git', { username: 'ann', password, token, 'site.agekey': key }, 'git');
      const repositories = {
        login: { url: `${scene.url}/site.git`, secretName: 'git', webhookSecretName: 'git' },
        key: { url: repository.url, decryptionSecretName: 'git' },
        commit: { url: repository.url },
      };
      for (const [name, spec] of Object.entries(repositories)) {
        await apply(scene, 'GitRepository', name, { serviceAccountName: 'git', ...spec }, 'git');
        await untilStatus(scene, `gitrepository/${name} -n git`, /Failed|Refused|Misconfigured/);
      }
      await scene.untilSent(this.inputs[0]);
      const hook = { method: 'POST', headers: { 'x-gitlab-token': token }, body: {} };
      assert((await ask(scene, '/muster/v1/git/git/login', hook)).status < 300);
    },
  },
  {
    inputs: ['BackupSchedule.spec.credentialsSecretName', 'BackupSchedule.spec.keySecretName'],
    async use(scene, mark) {
      const [secret, key] = this.inputs.map(mark);
      await store(scene, 's3', { accessKeyId: 'id', secretAccessKey: secret, sessionToken: secret, key });
      const spec = { to: `${scene.url}/bucket/folder`, credentialsSecretName: 's3' };
      await apply(scene, 'BackupSchedule', 'bucket', { ...spec, encryption: 'None' });
      await apply(scene, 'BackupSchedule', 'key', { ...spec, keySecretName: 's3' });
      for (const name of ['bucket', 'key'])
        assert.equal((await tryMuster(scene.cluster, ['backup', 'run', name])).code, 1);
      await scene.untilSent(this.inputs[0]);
    },
  },
  {
    inputs: ['Notifier.spec.secretName'],
    async use(scene, mark) {
      const secret = mark(this.inputs[0]);
      await store(scene, 'hook', {
        signingKey: secret,
        url: `${scene.url}/${secret}`,
        authorization: `Bearer ${secret}`,
      });
      await apply(scene, 'Notifier', 'hook', { secretName: 'hook', match: [{ kind: 'Instance' }] });
      await untilStatus(scene, 'notifier/hook', /Ready/);
      await muster(scene, 'launch busybox noticed');
      await scene.untilSent(this.inputs[0]);
    },
  },
  {
    inputs: ['Secret registry-credentials'],
    async use(scene, mark) {
      const auths = { [new URL(scene.url).host]: { username: 'ann', password: mark(this.inputs[0]) } };
      await store(
        scene,
        'registry-credentials',
        { '.dockerconfigjson': JSON.stringify({ auths }) },
        'default',
      );
      await muster(scene, `remote add ours ${scene.url} --protocol oci`);
      await apply(scene, 'Image', 'private', { source: { remote: 'ours', alias: 'private:1' } });
      await scene.untilSent(this.inputs[0]);
    },
  },
  {
    inputs: ['Cluster.spec.oidc.clientSecretName'],
    async use(scene, mark) {
      const address = serverAddressOf(scene);
      const { caPem: caBundle, ...tls } = await createServerCertificate(address);
      const endpoints = (base: string) => ({
        issuer: base,
        jwks_uri: `${base}/keys`,
        authorization_endpoint: `${base}/auth`,
        token_endpoint: `${base}/token`,
      });
      let login = '';
      const provider = await startWebServer(
        ({ url, headers }, response) => {
          if (url !== '/token')
            return void response.end(JSON.stringify({ keys: [], ...endpoints(`https://${headers.host}`) }));
          login += headers.authorization ?? '';
          response.writeHead(401).end(JSON.stringify({ error: 'invalid_client' }));
        },
        tls,
        address,
      );
      await store(scene, 'oidc', { clientSecret: mark(this.inputs[0]) });
      const issuerURL = scene.cleanUp.use(provider).url;
      await patchCluster(scene, {
        oidc: { issuerURL, clientID: 'muster', caBundle, clientSecretName: 'oidc' },
      });
      const { headers } = await ask(scene, webPaths.signOn, { headers: {} });
      const state = new URL(headers.location ?? '').searchParams.get('state');
      const cookie = (headers['set-cookie'] ?? []).map((one) => one.split(';')[0]).join('; ');
      await ask(scene, `${webPaths.callback}?code=${mark(this.inputs[0])}&state=${state}`, {
        headers: { cookie },
      });
      assert.deepEqual(scene.markers.findIn(login), this.inputs);
    },
  },
];

const hostCases: readonly InputCase[] = [
  {
    inputs: ['FenceDevice.spec.secretName'],
    async use(scene, mark) {
      await store(scene, 'bmc', { password: mark(this.inputs[0]), power_timeout: mark(this.inputs[0]) });
      const options = { status_file: `${scene.cluster.directory}/plug` };
      await apply(scene, 'FenceDevice', 'bmc', {
        member: 'n1',
        agent: 'fence_dummy',
        options,
        secretName: 'bmc',
      });
      await untilStatus(scene, 'fencedevice/bmc', /Ready/);
    },
  },
  {
    inputs: ['Secret bgp-passwords', 'Secret zone-keys'],
    async use(scene, mark) {
      const [password, key] = this.inputs.map(mark);
      const address = serverAddressOf(scene);
      await store(scene, 'bgp-passwords', { top: password });
      await store(scene, 'zone-keys', { 'example.org_ns1': key });
      const bgp = { asn: 65_000, peers: [{ address, asn: 65_001, passwordKey: 'top' }] };
      await apply(scene, 'Network', 'public', { type: 'bridge', bridge: { mode: 'vxlan' }, bgp });
      const peers = [{ name: 'ns1', address, signed: true }];
      await apply(scene, 'NetworkZone', 'example.org', {
        networks: ['public'],
        nameservers: ['ns1.example.net'],
        peers,
      });
      await untilStatus(scene, 'network/public', /bgpPeers/);
      await untilStatus(scene, 'networkzone/example.org', /"status":"True","type":"Ready"/);
    },
  },
];

const loginCases: readonly InputCase[] = [
  {
    inputs: [
      'Member.spec.preSharedKeySecret',
      'ClusterLink.spec.preSharedKeySecret',
      'ClusterLink.spec.tokenSecret',
    ],
    async use(scene, mark) {
      const [ofMember, ofLink, token] = this.inputs.map(mark);
      await store(scene, 'member-key', { key: ofMember });
      await store(scene, 'link', { key: ofLink, token });
      const addresses = [new URL(scene.url).host];
      await apply(scene, 'Member', 'keyed', {
        address: `${serverAddressOf(scene)}:18444`,
        preSharedKeySecret: 'member-key',
      });
      await apply(scene, 'ClusterLink', 'keyed', { addresses, preSharedKeySecret: 'link' });
      await apply(scene, 'ClusterLink', 'token', { tokenSecret: 'link' });
      for (const object of ['member/keyed', 'clusterlink/keyed', 'clusterlink/token'])
        await untilStatus(scene, object, /"status":"False"/);
    },
  },
  {
    inputs: ['muster join --token', 'musterd join --token', 'muster cluster link create --token'],
    async use(scene, mark) {
      const { cluster, markers } = scene;
      // Removed again, so that the member sees a token that it refuses.
      const token = markers.add('a join token', (await muster(scene, 'cluster add gone --quiet')).trim());
      await muster(scene, 'cluster revoke-token gone');
      const flags = (name: string) => [
        'join',
        '--token',
        token,
        '--data-dir',
        `${cluster.directory}/${name}`,
        '--address',
        `${serverAddressOf(scene)}:18443`,
      ];
      const [program, ...first] = musterdProgram();
      assert.notEqual((await tryCommand(program, [...first, ...flags('a'), '--no-run'])).code, 0);
      assert.notEqual((await tryMuster(cluster, flags('b'))).code, 0);
      await tryMuster(cluster, ['cluster', 'link', 'create', 'typed', '--token', mark(this.inputs[2])]);
    },
  },
  {
    inputs: ['Identity.spec.trustToken', 'the trust password', 'a bearer token', 'a login to the web page'],
    async use(scene, mark) {
      const { cluster, markers } = scene;
      const client = createLxdClient(`${cluster.lab.member(1).dataDirectory}/lxd/unix.socket`);
      await patchCluster(scene, { lxdAPI: { https: true } });
      const { metadata: operation, error } = await client.send<{ metadata: { secret: string } }>(
        'POST',
        '/1.0/certificates',
        {
          type: 'client',
          name: 'ann',
          token: true,
        },
      );
      assert.equal(error, '');
      markers.add(this.inputs[0], operation.metadata.secret);
      await runMuster(cluster, ['cluster', 'set', 'core.trust_password'], {
        input: mark('the trust password'),
      });
      const token = markers.add(
        'a bearer token',
        (await cluster.kubectl(['create', 'token', 'default'])).trim(),
      );
      for (const given of [token, mark('a login to the web page')]) {
        await ask(scene, '/api/v1/namespaces', {
          method: 'POST',
          headers: { authorization: `Bearer ${given}` },
          body: {},
        });
        await ask(scene, webPaths.login, { method: 'POST', headers: {}, body: { token: given } });
      }
    },
  },
];

/** These can run at the same time. */
export const inputCases: readonly InputCase[] = [
  ...instanceCases,
  ...outboundCases,
  ...hostCases,
  ...loginCases,
];

/** These would change what the others do. */
export const lastInputCases: readonly InputCase[] = [
  {
    inputs: ['Secret ovn-client'],
    async use(scene, mark) {
      const key = mark(this.inputs[0]);
      await store(scene, 'ovn-client', { 'ca.crt': 'none', 'tls.crt': 'none', 'tls.key': key });
      const servers = [`ssl:${new URL(scene.url).host}`];
      await patchCluster(scene, { ovn: { northbound: servers, southbound: servers } });
      await untilStatus(scene, 'cluster/cluster', /spec\.ovn/);
    },
  },
  {
    inputs: ['Cluster.spec.proxy.credentialsSecretName'],
    async use(scene, mark) {
      const proxy = scene.url.replace('//', `//ann:${mark(this.inputs[0])}@`);
      await muster(scene, `cluster set core.proxy_http=${proxy} core.proxy_https=${proxy}`);
      await muster(scene, 'remote add far https://images.muster.test');
      await apply(scene, 'Image', 'far', { source: { remote: 'far', alias: 'a' } });
      await scene.untilSent(this.inputs[0]);
    },
  },
];
