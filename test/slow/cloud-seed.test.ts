import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { fillRootfs } from '../../scripts/build-image.ts';
import { imageFile } from '../../scripts/demo/demo-lab.ts';
import { runCommand } from '../../scripts/lab/run-command.ts';
import { runMuster } from '../support/clients/run-muster.ts';
import { clusterTimeoutMs, useTestCluster } from '../support/cluster.ts';

const seed = '/var/lib/cloud/seed/nocloud-net';
const templates = {
  'meta-data': 'instance-id: {{ container.name }}\nregion: north\n',
  'user-data': '#cloud-config\n',
  'network-config': '# from the template\n',
};

// test/long/instances/cloud-init.test.ts has the real cloud-init read such seeds.
describe('cluster: the cloud-init seed of a container', function () {
  this.timeout(clusterTimeoutMs);
  const cluster = useTestCluster({ name: 'seed', members: 2 });
  const muster = (line: string, ...more: readonly string[]) =>
    runMuster(cluster(), [...line.split(' '), ...more]);
  const inside = async (name: string, script: string) =>
    (await muster(`exec ${name} -- sh -c`, script)).trim();
  const readId = (name: string) => inside(name, `sed -n 's/^instance-id: //p' ${seed}/meta-data || :`);

  async function importImage(alias: string, files: Readonly<Record<string, string>>): Promise<void> {
    const work = path.join(cluster().directory, alias);
    await fillRootfs(path.join(work, 'rootfs'));
    await mkdir(path.join(work, 'rootfs/etc/cloud'));
    await writeFile(path.join(work, 'rootfs/etc/cloud/cloud.cfg'), '');
    await mkdir(path.join(work, 'templates'));
    for (const [name, text] of Object.entries(files))
      await writeFile(path.join(work, 'templates', name), text);
    const entries = Object.keys(files).map(
      (name) => `  ${seed}/${name}: { when: [create, copy], template: ${name} }`,
    );
    const head = `architecture: ${(await runCommand('uname', ['-m'])).trim()}\ncreation_date: 1\n`;
    await writeFile(
      path.join(work, 'metadata.yaml'),
      entries.length === 0 ? head : `${head}templates:\n${entries.join('\n')}\n`,
    );
    await runCommand('tar', ['-cf', `${work}.tar`, '-C', work, 'metadata.yaml', 'templates', 'rootfs']);
    await muster(`image import ${work}.tar --alias ${alias}`);
  }

  before(() => Promise.all([importImage('cloud', {}), importImage('templated', templates)]));

  it('is given without user data, also after a move before the first start', async () => {
    await muster('launch cloud web --no-start --target n1');
    await muster('move web --target n2');
    await muster('start web');
    assert.match(await readId('web'), /^[\da-f-]{36}-default$/);
    assert.match(await inside('web', `cat ${seed}/network-config`), /name: "eth0"/);
  });

  it('has a new ID in a copy, and the same after an export and import', async () => {
    const id = await readId('web');
    const file = path.join(cluster().directory, 'web.tar.gz');
    await muster('copy web twin');
    await muster(`export web ${file}`);
    await muster(`import ${file} imported`);
    await muster('start twin imported');
    assert.equal(await readId('imported'), id);
    assert.match(await readId('twin'), /-default$/);
    assert.notEqual(await readId('twin'), id);
  });

  it('has a new ID once user data is added, and keeps it when that is removed', async () => {
    const before = await readId('web');
    await muster('config set web cloud-init.user-data=#cloud-config');
    await muster('restart web --force');
    const after = await readId('web');
    assert.equal(`${after}-default`, before);
    await muster('config unset web cloud-init.user-data');
    await muster('restart web --force');
    assert.equal(await readId('web'), after);
  });

  it('is not given to a disk created by release 0.2.0, until the instance is rebuilt', async () => {
    await inside('twin', 'rm /var/lib/muster/cloud-init-id');
    await muster('restart twin --force');
    assert.equal(await readId('twin'), '');
    await muster('rebuild twin --force');
    assert.match(await readId('twin'), /-default$/);
  });

  it('is not given to an image without cloud-init', async () => {
    await muster(`image import ${imageFile} --alias busybox`);
    await muster('launch busybox plain');
    assert.equal(await inside('plain', 'ls /var/lib 2>/dev/null || :'), '');
  });

  it('is the one that the templates of the image wrote', async () => {
    await muster('launch templated own');
    assert.equal(await readId('own'), 'own');
    assert.doesNotMatch(await inside('own', 'cat /proc/mounts'), /nocloud/);
  });

  it('has the files of the templates beside the user data', async () => {
    await muster('launch templated both -c cloud-init.user-data=#mine');
    const text = await inside('both', `cd ${seed}; cat network-config meta-data user-data`);
    assert.match(
      text,
      /^# from the template\ninstance-id: [\da-f-]{36}\nlocal-hostname: both\nregion: north\n#mine$/,
    );
    const id = await readId('both');
    await muster('config unset both cloud-init.user-data');
    await muster('restart both --force');
    assert.equal(await readId('both'), id);
  });
});
