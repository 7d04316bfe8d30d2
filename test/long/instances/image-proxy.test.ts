import assert from 'node:assert/strict';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';

import { ensureBase, ensureLayer, runOnStack } from '../../../scripts/lab/debian-layers.ts';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import { describeNetwork } from '../../../scripts/lab/spec.ts';
import { runMuster } from '../../support/clients/run-muster.ts';
import { useTestCluster } from '../../support/cluster.ts';
import { eventually } from '../../support/eventually.ts';
import { startTinyproxy, type Tinyproxy } from '../../support/servers/tinyproxy.ts';
import { createSelfSigned, startWebServer, type WebServer } from '../../support/servers/web-server.ts';

const login = { username: 'ann', password: 'hunter2' };
const installMs = 30 * 60_000;

/** A split image with the alias `default`, and a unified one whose metadata requires nesting. */
const layOut = `
  describe() {
    printf 'architecture: x86_64\\ncreation_date: 1767225600\\n' >tree/metadata.yaml
    printf 'properties: {os: busybox, release: "1", variant: %s, architecture: amd64, description: Busybox%s}\\n' "$@" >>tree/metadata.yaml
  }
  describe default ''
  tar -C tree -cJf incus.tar.xz metadata.yaml
  describe nested ', requirements.nesting: "true"'
  tar -C tree -cJf unified.tar.xz metadata.yaml rootfs
  mkdir served && cd served
  incus-simplestreams add ../incus.tar.xz ../rootfs.squashfs --alias default
  incus-simplestreams add ../unified.tar.xz`;

describe('long: images from incus-simplestreams through tinyproxy', () => {
  const cluster = useTestCluster({ name: 'imgproxy', members: 2 });
  const muster = (line: string): Promise<string> => runMuster(cluster(), line.split(' '));
  const inWork = (...names: readonly string[]): string => path.join(cluster().directory, 'images', ...names);
  const downloads: string[] = [];
  let proxy: Tinyproxy;
  let server: WebServer;

  before(async function () {
    this.timeout(installMs);
    const { lab } = cluster();
    await mkdir(inWork('tree'), { recursive: true });
    const busybox = path.join(lab.member(1).dataDirectory, 'import/default/busybox.tar.xz');
    await runCommand('tar', ['-C', inWork('tree'), '-xf', busybox]);
    await runCommand('mksquashfs', [
      inWork('tree/rootfs'),
      inWork('rootfs.squashfs'),
      '-quiet',
      '-no-progress',
    ]);
    const stack = await ensureLayer(await ensureBase('trixie'), ['incus-extra', 'xz-utils']);
    await runOnStack(stack, layOut, { shared: inWork() });
    // The server is on the loopback of the proxy, under a name that only the proxy resolves.
    const tls = createSelfSigned();
    server = await startWebServer(({ url = '' }, response) => {
      if (url.startsWith('/images/')) downloads.push(url);
      readFile(inWork('served', path.normalize(url))).then(
        (content) => response.end(content),
        () => response.writeHead(404).end(),
      );
    }, tls);
    proxy = await startTinyproxy({
      address: `${describeNetwork(lab.spec)}.1`,
      login,
      hosts: '127.0.0.1 images.muster.test',
    });
    const spec = { url: `https://images.muster.test:${server.port}`, caBundle: tls.cert };
    const remote = {
      apiVersion: 'muster.dev/v1alpha1',
      kind: 'ImageRemote',
      metadata: { name: 'ours' },
      spec,
    };
    await writeFile(inWork('remote.json'), JSON.stringify(remote));
    await cluster().kubectl(['apply', '-f', inWork('remote.json')]);
  });
  after(async () => {
    await proxy[Symbol.asyncDispose]();
    await server[Symbol.asyncDispose]();
  });

  const setProxy = (password: string): Promise<string> =>
    muster(`config set core.proxy_https=${proxy.url.replace('//', `//${login.username}:${password}@`)}`);

  it('names the proxy that rejects the password', async () => {
    await setProxy('hunter3');
    await assert.rejects(
      muster('image list ours:'),
      /the proxy http:\S+ answered 40[17] .*: it rejected the credentials/,
    );
  });

  it('launches the default alias', async () => {
    await setProxy(login.password);
    assert.equal(await muster('config get core.proxy_https'), `${proxy.url}\n`);
    await muster('launch ours: web');
    assert.equal(await muster('exec web -- echo hello'), 'hello\n');
  });

  it('launches by fingerprint, once the requirement of the image is met', async () => {
    const listed = JSON.parse(await muster('image list ours:nested -o json')) as {
      items: { digest: string }[];
    };
    const fingerprint = listed.items[0]?.digest.replace('sha256:', '') ?? '';
    await assert.rejects(
      muster(`launch ours:${fingerprint} flat`),
      /requires nesting .*set security.nesting=true/,
    );
    const patch = { spec: { hostAccess: [{ instances: ['default/nested'], nesting: true }] } };
    await cluster().kubectl(['patch', 'cluster/cluster', '--type=merge', '-p', JSON.stringify(patch)]);
    await muster(`launch ours:${fingerprint.slice(0, 12)} nested -c security.nesting=true`);
    assert.equal(await muster('exec nested -- echo hello'), 'hello\n');
  });

  it('enforces the requirements of a product, also in a copy of the Image', async () => {
    const file = inWork('served/streams/v1/images.json');
    const list = JSON.parse(await readFile(file, 'utf8')) as { products: Record<string, object> };
    for (const product of Object.values(list.products))
      Object.assign(product, { aliases: 'strict', requirements: { nesting: 'true' } });
    list.products = Object.fromEntries(
      Object.entries(list.products).filter(([name]) => !name.includes('nested')),
    );
    await writeFile(file, JSON.stringify(list));
    await assert.rejects(muster('launch ours:strict strict'), /requires nesting/);
    await muster('image copy ours-strict twin');
    await assert.rejects(muster('launch twin twin'), /requires nesting/);
  });

  it('reports an unusable image as a permanent failure', async () => {
    await writeFile(inWork('served/images/junk'), 'no archive');
    const url = `https://images.muster.test:${server.port}/images/junk`;
    await assert.rejects(
      muster(`image import ${url} --alias junk`),
      /not an archive with a metadata.yaml.*this failure is permanent/,
    );
    assert.deepEqual(
      downloads.filter((one) => one.endsWith('junk')),
      ['/images/junk'],
    );
  });

  it('copies images between members directly', async () => {
    await eventually('a copy on each member', 90_000, async () => {
      assert.equal(
        await cluster().kubectl(['get', 'image/ours-default', '-o', 'jsonpath={.status.members[*].state}']),
        'Ready Ready',
      );
    });
    assert.deepEqual(
      new Set(await proxy.listRequests()),
      new Set([`CONNECT images.muster.test:${server.port}`]),
    );
  });

  it('stores the proxy password only in a Secret, which is deleted when the proxy is unset', async () => {
    assert.doesNotMatch(
      await cluster().kubectl(['get', 'clusters,images,events', '-A', '-o', 'json']),
      /hunter/,
    );
    for (const { logFile } of await cluster().lab.listMembers())
      assert.doesNotMatch(await readFile(logFile, 'utf8'), /hunter/);
    const patch = JSON.stringify({ spec: { proxy: { http: 'http://ann:hunter2@proxy:3128' } } });
    await assert.rejects(
      cluster().kubectl(['patch', 'cluster/cluster', '--type=merge', '-p', patch]),
      /belong in the Secret/,
    );
    await muster('config unset core.proxy_https');
    assert.doesNotMatch(
      await cluster().kubectl(['get', 'secrets', '-n', 'muster-system']),
      /proxy-credentials/,
    );
  });
});
