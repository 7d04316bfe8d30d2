import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdir, readdir, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';

import { runCommand } from '../../scripts/lab/run-command.ts';
import { describeNetwork } from '../../scripts/lab/spec.ts';
import { findCondition } from '../../src/api/conditions.ts';
import { images } from '../../src/api/generated/resources.ts';
import { runMuster } from '../support/clients/run-muster.ts';
import { clusterTimeoutMs, useTestCluster } from '../support/cluster.ts';
import { eventually } from '../support/eventually.ts';
import { startImageServer, type ImageServer } from '../support/servers/image-server.ts';

const longAgo = '2020-01-01T00:00:00Z';
const metadata = `architecture: amd64
templates:
  /etc/made: { when: [create], template: name.tpl }
  /etc/named: { when: [create, copy], template: name.tpl }
  /srv/new/started: { when: [start], template: config.tpl, properties: { usual: plain } }
  /etc/version: { when: [start], template: name.tpl, create_only: true }
  /etc/broken: { when: [create], template: include.tpl }
  /away/escaped: { when: [create], template: name.tpl }
`;
const templates = {
  'name.tpl': '{{ trigger }} {{ container.name }}\n',
  'config.tpl': '{{ config_get("user.mood", properties.usual) }}\n',
  'include.tpl': '{% include "/etc/shadow" %}',
};

describe('cluster: the life of an image', function () {
  this.timeout(clusterTimeoutMs);
  const cluster = useTestCluster({ name: 'images', members: 2 });
  const muster = (line: string, input = '') => runMuster(cluster(), line.split(' '), { input });
  const inTree = (...names: readonly string[]): string => path.join(cluster().directory, 'tree', ...names);
  const readFiles = async (instance: string) =>
    (await muster(`exec ${instance} -- cat /etc/made /etc/named /srv/new/started /etc/version`)).split('\n');
  const patchStatus = (status: object) =>
    cluster().kubectl([
      'patch',
      'image/ours-small',
      '--subresource=status',
      '--type=merge',
      '-p',
      JSON.stringify({ status }),
    ]);
  const waitForCopies = (digests: readonly string[]) =>
    eventually('such copies on both members', 90_000, async () => {
      for (const { dataDirectory } of await cluster().lab.listMembers()) {
        const found = await readdir(path.join(dataDirectory, 'images'));
        assert.deepEqual(
          found.map((name) => `sha256:${name}`),
          digests,
        );
      }
    });
  let server: ImageServer;

  before(async () => {
    const { lab, directory } = cluster();
    await mkdir(inTree('templates'), { recursive: true });
    await runCommand('tar', [
      '-C',
      inTree(),
      '-xf',
      path.join(lab.member(1).dataDirectory, 'import/default/busybox.tar.xz'),
    ]);
    await writeFile(inTree('metadata.yaml'), metadata);
    for (const [name, text] of Object.entries(templates)) await writeFile(inTree('templates', name), text);
    await writeFile(inTree('rootfs/etc/version'), 'one');
    await mkdir(path.join(directory, 'open'));
    await runCommand('chmod', ['777', path.join(directory, 'open')]);
    await symlink(path.join(directory, 'open'), inTree('rootfs/away'));
    server = await startImageServer(inTree(), `${describeNetwork(lab.spec)}.1`);
    await muster(`remote add ours ${server.url}`);
  });
  after(() => server.close());

  it('writes templates before the first start, none outside of the instance, and reports those that fail', async () => {
    await muster('launch ours:small web');
    assert.deepEqual(await readFiles('web'), ['create web', 'create web', 'plain', 'one']);
    assert.ok(!existsSync(path.join(cluster().directory, 'open', 'escaped')));
    await eventually('warning', 30_000, async () => {
      assert.match(
        await cluster().kubectl(['get', 'events']),
        /\/etc\/broken was not written: the tag {% include %}/,
      );
    });
  });

  it('renders only the start templates at a restart, and the copy templates in a copy', async () => {
    await muster('file push - web/etc/named', 'mine\n');
    await muster('config set web user.mood=glad');
    await muster('restart web');
    assert.deepEqual(await readFiles('web'), ['create web', 'mine', 'glad', 'one']);
    await muster('copy web twin');
    await muster('start twin');
    assert.deepEqual(await readFiles('twin'), ['create web', 'copy twin', 'glad', 'one']);
    await muster('rename twin other');
    assert.deepEqual(await readFiles('other'), ['create web', 'copy other', 'glad', 'one']);
  });

  it('renders only the start templates after an export and import, and keeps rendered and edited files', async () => {
    const file = path.join(cluster().directory, 'web.tar');
    await muster(`export web ${file}`);
    await muster(`import ${file} back --target n2 --storage local`);
    assert.match(await muster('list back location=n2'), /back/);
    await muster('config set back user.mood=relieved');
    await muster('start back');
    assert.deepEqual(await readFiles('back'), ['create web', 'mine', 'relieved', 'one']);
    await muster('delete --force back');
  });

  it('updates an image from its remote automatically on every member, and removes the old version', async () => {
    await waitForCopies([server.digest]);
    await writeFile(inTree('rootfs/etc/version'), 'two');
    await writeFile(inTree('templates/config.tpl'), 'of version two\n');
    const digest = server.republish();
    await patchStatus({ checkedAt: longAgo });
    await waitForCopies([digest]);
    await muster('launch ours:small newer');
    assert.deepEqual([(await readFiles('newer')).at(-1), (await readFiles('web')).at(-1)], ['two', 'one']);
  });

  it('renders the templates of the image version from which the instance was created', async () => {
    await muster('config set web user.mood=calm');
    await muster('restart web');
    assert.deepEqual(
      [(await readFiles('newer'))[2], (await readFiles('web'))[2]],
      ['of version two', 'calm'],
    );
  });

  it('stays as it is when an update fails', async () => {
    server.intervene = (_request, response) => Boolean(response.writeHead(503).end());
    await assert.rejects(muster('image refresh ours-small'), /was not updated: .* 503/);
    const { status } = await cluster().get(images, 'ours-small');
    assert.deepEqual(
      ['Ready', 'UpToDate'].map((type) => findCondition(status, type)?.status),
      ['True', 'False'],
    );
    server.intervene = undefined;
    await muster('image refresh ours-small');
  });

  it('is garbage-collected after a long period without use', async () => {
    await muster('delete --force web other newer');
    await cluster().kubectl(['wait', '--for=condition=InUse=False', 'image/ours-small']);
    const { conditions = [] } = (await cluster().get(images, 'ours-small')).status ?? {};
    await patchStatus({ conditions: conditions.map((known) => ({ ...known, lastTransitionTime: longAgo })) });
    await waitForCopies([]);
    await cluster().kubectl(['wait', '--for=delete', 'image/ours-small']);
  });
});
