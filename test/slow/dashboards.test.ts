import assert from 'node:assert/strict';
import { once } from 'node:events';
import { chmod, readFile, rmdir } from 'node:fs/promises';
import path from 'node:path';
import { WebSocket } from 'ws';

import { describeTestDirectory } from '../../scripts/lab/checkout.ts';
import { readKubeconfig } from '../../src/membership/client/read-kubeconfig.ts';
import { createTestClient, type TestClient } from '../support/apiserver/api-client.ts';
import { createTenant, type Tenant } from '../support/apiserver/tenant.ts';
import { runMuster } from '../support/clients/run-muster.ts';
import { clusterTimeoutMs, useTestCluster } from '../support/cluster.ts';
import { fillDisk, freeDisk, mountSmallDisk } from '../support/disks/small-disk.ts';
import { eventually } from '../support/eventually.ts';
import { applyImage, buildInstance, waitUntilReady } from '../support/workloads/instances.ts';

const pods = '/api/v1/namespaces/default/pods';
const usage = '/apis/metrics.k8s.io/v1beta1';
const reviews = '/apis/authorization.k8s.io/v1';

/** What both ask for on their way to the lists of Pods and Nodes, and what they need to find in the answer. */
const reads: readonly (readonly [string, RegExp])[] = [
  ['/version', /"gitVersion": ?"v1\./],
  ['/healthz', /ok/],
  ['/apis', /metrics\.k8s\.io\/v1beta1/],
  ['/api/v1/namespaces', /"name":"default"/],
  ['/apis/apiextensions.k8s.io/v1/customresourcedefinitions', /instances\.muster\.dev/],
  ['/api/v1/pods?limit=500&resourceVersion=0', /"ready":true,"restartCount":0/],
  ['/api/v1/pods?fieldSelector=spec.nodeName%3Dn2', /"name":"far"/],
  ['/api/v1/nodes?limit=500&resourceVersion=0', /"allocatable":\{"cpu":"\d/],
  [`${usage}/nodes`, /"usage":\{"cpu":"\d+n"/],
  [`${usage}/namespaces/default/pods/far`, /"name":"instance","usage"/],
  ['/api/v1/events?limit=2000', /"reason":"Started"/],
  ['/apis/apps/v1/deployments', /"items":\[\]/],
];

/** The programs themselves are not run: these are their requests, written down by hand. */
describe('slow: what k9s, Headlamp and Grafana ask for', function () {
  this.timeout(clusterTimeoutMs);
  const smallDisk = describeTestDirectory('small-disk');
  let unmount: () => Promise<void>;
  // Before the members, each of which has mounts of its own.
  before(async () => {
    unmount = await mountSmallDisk(smallDisk, 10);
    await chmod(smallDisk, 0o711);
  });
  after(() => unmount().then(() => rmdir(smallDisk)));
  const cluster = useTestCluster({ name: 'boards', members: 2, prepare: applyImage });
  let url = '';
  let admin: TestClient;
  let tenant: Tenant;

  before(async () => {
    await cluster().apply(buildInstance('far', { placement: { member: 'n2' } }));
    const adminTls = readKubeconfig(cluster().kubectlEnv['KUBECONFIG'] ?? '');
    url = adminTls.server;
    admin = createTestClient(url, adminTls);
    tenant = await createTenant({ url, adminTls, namespace: 'default' });
    await waitUntilReady(cluster(), ['far']);
  });
  after(() => Promise.all([admin.close(), tenant.close()]));

  /** As Headlamp opens all its streams. */
  const open = async (target: string, ...protocols: readonly string[]) => {
    const { caPem: ca, certPem: cert, keyPem: key } = tenant.tls;
    const socket = new WebSocket(url + target, ['base64.binary.k8s.io', ...protocols], { ca, cert, key });
    const messages: string[] = [];
    socket.on('message', (data: Buffer) => messages.push(String(data)));
    const closed = new Promise((resolve) => socket.once('close', resolve));
    await once(socket, 'open');
    const until = async (isThere: () => boolean): Promise<void> => {
      while (!isThere()) await once(socket, 'message');
    };
    return { socket, messages, closed, until, [Symbol.dispose]: () => socket.terminate() };
  };
  const say = (line: string) =>
    cluster().kubectl(['exec', 'far', '--', 'sh', '-c', `echo ${line} >/dev/console`]);

  for (const [target, needed] of reads) {
    it(`answers ${target}`, () =>
      eventually(target, 20_000, async () => {
        const { code, text } = await admin.send('GET', target);
        assert.equal(code, 200, text);
        assert.match(text, needed);
      }));
  }

  it('tells a tenant before each view and action whether it is allowed', async () => {
    const may = async (verb: string, resource: string, subresource = '', namespace = 'default') => {
      const spec = { resourceAttributes: { verb, resource, subresource, namespace } };
      const { text } = await tenant.api.send('POST', `${reviews}/selfsubjectaccessreviews`, { spec });
      return text.includes('"allowed":true');
    };
    const answers = [
      may('watch', 'pods'),
      may('get', 'pods', 'log'),
      may('create', 'pods', 'exec'),
      may('list', 'nodes', '', ''),
    ];
    assert.deepEqual(await Promise.all(answers), [true, true, true, false]);
  });

  it('k9s: begins every line of a log with a time', async () => {
    await say('stamped');
    await eventually('the line', 20_000, async () => {
      const { text } = await tenant.api.send(
        'GET',
        `${pods}/far/log?container=instance&tailLines=100&timestamps=true`,
      );
      assert.match(text, /stamped/);
      for (const line of text.replace(/\n$/, '').split('\n')) assert.match(line, /^20\S+Z /);
    });
  });

  it('Headlamp: watches by WebSocket, one event a message', async () => {
    const { resourceVersion } = (await tenant.api.send('GET', pods)).body.metadata;
    using watch = await open(`${pods}?watch=1&resourceVersion=${resourceVersion}`);
    await cluster().kubectl(['label', 'instance', 'far', 'seen=yes']);
    await watch.until(() => watch.messages.some((message) => message.includes('"seen":"yes"')));
    for (const message of watch.messages)
      assert.partialDeepStrictEqual(JSON.parse(message), { type: 'MODIFIED', object: { kind: 'Pod' } });
  });

  it('Headlamp: a watch closes normally, and needs the watch permission', async () => {
    using watch = await open(`${pods}?watch=1&timeoutSeconds=1`);
    assert.equal(await watch.closed, 1000);
    assert.match(watch.messages[0] ?? '', /^\{"type":"ADDED"/);
    await assert.rejects(open('/api/v1/nodes?watch=1'), /403/);
  });

  it('Headlamp: follows a log in base64', async () => {
    using log = await open(
      `${pods}/far/log?container=instance&previous=false&timestamps=false&follow=true&tailLines=100`,
    );
    await say('encoded');
    await log.until(() =>
      log.messages
        .map((message) => atob(message))
        .join('')
        .includes('encoded'),
    );
  });

  it('Headlamp: opens a terminal', async () => {
    const query = 'container=instance&command=sh&stdin=1&stderr=1&stdout=1&tty=1';
    using shell = await open(`${pods}/far/exec?${query}`, 'v4.channel.k8s.io', 'channel.k8s.io');
    shell.socket.send(Buffer.from('\0echo $((6 * 7))x\n'));
    await shell.until(() =>
      shell.messages
        .map((message) => message.slice(1))
        .join('')
        .includes('42x'),
    );
  });

  it('leaves an Event that says who ran a command', () =>
    eventually('the Event', 20_000, async () => {
      const { text } = await admin.send('GET', '/api/v1/events?fieldSelector=reason%3DExec');
      assert.match(text, /default-admin asked to run a command/);
    }));

  it('a pool that fills up reports it in a condition, an Event and a series, and stays ready', async () => {
    const kubectl = (words: string) => cluster().kubectl(words.split(' '), { member: 2 });
    const apply = (description: string) =>
      cluster().apply({
        apiVersion: 'muster.dev/v1alpha1',
        kind: 'StoragePool',
        metadata: { name: 'tight' },
        spec: {
          driver: 'dir',
          description,
          members: ['n1', 'n2'].map((name) => ({ name, source: path.join(smallDisk, name) })),
        },
      });
    await fillDisk(smallDisk, 1);
    await apply('full');
    await kubectl('wait pool/tight --for=condition=Ready');
    await kubectl('wait pool/tight --for=condition=Healthy=False');
    await eventually('the Event and the series', 20_000, async () => {
      assert.match(
        await kubectl('get events -A'),
        /Warning +NearlyFull +storagepool\/tight +n2: the pool is 85 %/,
      );
      assert.match(
        await kubectl('get --raw /metrics'),
        /^muster_pool_warnings\{member="n2",pool="tight",driver="dir"\} 1$/m,
      );
    });
    await freeDisk(smallDisk);
    await apply('a change saves the minute until the next look');
    await kubectl('wait pool/tight --for=condition=Healthy');
  });

  it('reports how full a root disk is, where its pool counts that', async () => {
    await cluster().apply({
      apiVersion: 'muster.dev/v1alpha1',
      kind: 'StoragePool',
      metadata: { name: 'counted' },
      spec: { driver: 'btrfs', size: '256MiB' },
    });
    const root = { type: 'disk', disk: { path: '/', pool: 'counted', size: '64MiB' } } as const;
    await cluster().apply(buildInstance('sized', { placement: { member: 'n2' }, devices: { root } }));
    await waitUntilReady(cluster(), ['sized']);
    await eventually('its space', 40_000, async () => {
      assert.match(await runMuster(cluster(), ['info', 'sized']), /^Disk: [\d.]+[KM]iB of 64\.0MiB used$/m);
    });
    const metrics = await cluster().kubectl(['get', '--raw', '/metrics'], { member: 2 });
    assert.deepEqual(metrics.match(/^lxd_filesystem_size_bytes.*/gm), [
      'lxd_filesystem_size_bytes{name="sized",project="default",type="container",mountpoint="/"} 67108864',
    ]);
  });

  it('Grafana and Prometheus: the members have every series that the dashboard and the alerts name', async () => {
    const read = (file: string) => readFile(path.join(import.meta.dirname, '../../clients', file), 'utf8');
    const texts = (await read('grafana-dashboard.json')) + (await read('prometheus-rules.yaml'));
    const named = new Set(texts.match(/\b(?:lxd|muster|apiserver)_\w+/g));
    const scrape = (member: number) => cluster().kubectl(['get', '--raw', '/metrics'], { member });
    const metrics = (await scrape(1)) + (await scrape(2));
    // Of kinds that this cluster has no object of, and of protection that nothing asks for, a series is only announced.
    const announced =
      metrics.match(/(?<=^# TYPE )muster_(?:(?:backup|ceph|replicator|instance_set)_\w+|\w+_protected)/gm) ??
      [];
    const served = new Set([...(metrics.match(/^\w+/gm) ?? []), ...announced]);
    assert.notEqual(named.size, 0);
    assert.deepEqual(
      [...named].filter((name) => !served.has(name)),
      [],
    );
    assert.deepEqual(metrics.match(/^muster_(cluster_member_online|instance_ready.*"far").*/gm), [
      'muster_cluster_member_online{member="n1"} 1',
      'muster_cluster_member_online{member="n2"} 1',
      'muster_instance_ready{namespace="default",name="far"} 1',
    ]);
  });
});
