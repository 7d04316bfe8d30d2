import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import path from 'node:path';

import { runCommand } from '../../../scripts/lab/run-command.ts';
import { describeNetwork } from '../../../scripts/lab/spec.ts';
import type { InstanceSpec } from '../../../src/api/generated/instance.ts';
import { images, instances } from '../../../src/api/generated/resources.ts';
import { musterApiVersion } from '../../../src/api/meta.ts';
import { runMuster } from '../../support/clients/run-muster.ts';
import { kubectlPath, useTestCluster } from '../../support/cluster.ts';
import { eventually } from '../../support/eventually.ts';
import { provideDebianImage } from '../../support/images/debian-image.ts';
import { buildImage } from '../../support/workloads/instances.ts';

const waitMs = 300_000;
const memoryLimit =
  'cat /sys/fs/cgroup/memory.max 2>/dev/null || cat /sys/fs/cgroup/memory/memory.limit_in_bytes';

describe('long: a Debian container with systemd', function () {
  this.timeout(40 * 60_000);
  const cluster = useTestCluster({ name: 'debian', members: 1 });
  const muster = (line: string) => runMuster(cluster(), line.split(' '));
  const shell = async (name: string, input: string) =>
    (await runMuster(cluster(), ['shell', name], { input })).trim();
  const expectInside = (name: string, script: string, want: string) =>
    eventually(`"${want}" in ${name}`, waitMs, async () => {
      assert.equal(await shell(name, script), want);
    });
  const apply = async (kind: string, name: string, spec: object): Promise<void> => {
    await cluster().apply({ apiVersion: musterApiVersion, kind, metadata: { name }, spec });
    await cluster().kubectl(['wait', '--for=condition=Ready', `${kind}/${name}`, '--timeout=5m'], {
      timeoutMs: waitMs,
    });
  };
  const applyInstance = (name: string, spec: Partial<InstanceSpec> = {}) =>
    apply('Instance', name, {
      image: 'debian',
      devices: { root: { type: 'disk', disk: { path: '/', pool: 'fast' } } },
      ...spec,
    });
  /** `running`, and not `degraded`: no unit has failed. */
  const expectBooted = (name: string) =>
    expectInside(
      name,
      'systemctl is-system-running --wait; systemctl --failed -q; hostname',
      `running\n${name}`,
    );
  let repository: Server | undefined;

  before(async () => {
    await apply('StoragePool', 'fast', { driver: 'btrfs', size: '6GiB' });
    await muster(`image import ${await provideDebianImage()} --alias debian`);
    repository = await serveRepository(cluster().directory, `${describeNetwork(cluster().lab.spec)}.1`);
  });
  after(() => repository?.close());

  type Way = Record<
    'copy' | 'launch' | 'limit' | 'publish' | 'restore' | 'snapshot' | 'takeAway',
    () => Promise<unknown>
  >;
  const serially = async (...lines: readonly string[]): Promise<void> => {
    for (const line of lines) await muster(line);
  };
  const byCommand: Way = {
    launch: () => muster('launch debian typed --storage fast'),
    limit: () => muster('config set typed limits.memory=300MiB'),
    snapshot: () => muster('snapshot typed good'),
    restore: () => muster('restore typed good'),
    publish: () =>
      serially('publish typed/good --alias typed', 'launch typed typed-published --storage fast'),
    copy: () => serially('copy typed typed-copy', 'start typed-copy'),
    takeAway() {
      const file = path.join(cluster().directory, 'typed.tar');
      return serially(`export typed ${file}`, `import ${file} typed-imported`, 'start typed-imported');
    },
  };
  const byYaml: Way = {
    launch: () => applyInstance('applied'),
    limit: () => applyInstance('applied', { resources: { memory: '300MiB' } }),
    snapshot: () => apply('Snapshot', 'good', { of: { kind: 'Instance', name: 'applied' } }),
    async restore() {
      const diskID = (await cluster().get(instances, 'applied')).status?.diskID;
      await apply('Operation', 'back', {
        action: 'Restore',
        of: { kind: 'Instance', name: 'applied' },
        snapshot: 'good',
        diskID,
      });
      await cluster().kubectl(['wait', '--for=condition=Complete', 'operation/back', '--timeout=2m']);
    },
    async publish() {
      await apply('Image', 'applied', { source: { snapshot: 'good' } });
      await applyInstance('applied-published', { image: 'applied' });
    },
    copy: () => applyInstance('applied-copy', { from: { kind: 'Snapshot', name: 'good' } }),
    // A file is no object: kubectl fetches the content of the published Image, and sends it as that of a new one.
    async takeAway() {
      const file = path.join(cluster().directory, 'applied.tar');
      const base = `/apis/${musterApiVersion}/namespaces/default`;
      const { kubectlEnv: env } = cluster();
      const { metadataBytes = 0 } = (await cluster().get(images, 'applied')).status ?? {};
      await runCommand('sh', ['-c', `${kubectlPath} get --raw ${base}/images/applied/content > ${file}`], {
        env,
        timeoutMs: waitMs,
      });
      await cluster().apply(buildImage('brought', { source: { file: 'applied.tar', member: 'n1' } }));
      const target = `${base}/images/brought/content?metadataBytes=${metadataBytes}`;
      await cluster().kubectl(['replace', '--raw', target, '-f', file], { timeoutMs: waitMs });
      await applyInstance('applied-imported', { image: 'brought' });
    },
  };

  for (const [how, name, way] of [
    ['by command', 'typed', byCommand],
    ['by YAML', 'applied', byYaml],
  ] as const) {
    describe(how, () => {
      it('boots, and finds itself by the DNS of its network', async () => {
        await way.launch();
        await expectBooted(name);
        await expectInside(name, `getent ahostsv4 ${name}.default.muster > /dev/null && echo found`, 'found');
      });

      it('installs a package with apt in a shell', async () => {
        const { address, port } = repository?.address() as AddressInfo;
        const source = `echo 'deb [trusted=yes] http://${address}:${port}/ ./' > /etc/apt/sources.list`;
        await shell(name, `${source} && apt-get update && apt-get install -y greet`);
        assert.equal(await shell(name, 'greet'), 'hello');
      });

      it('gets resource limits applied while it runs', async () => {
        await shell(name, 'touch /run/same-boot');
        await way.limit();
        await expectInside(name, `test -e /run/same-boot && { ${memoryLimit}; }`, `${300 * 1024 * 1024}`);
      });

      it('is snapshotted, broken and restored', async () => {
        await way.snapshot();
        await shell(name, 'rm -rf /usr/bin/greet /etc/systemd /var/lib/dpkg');
        await assert.rejects(shell(name, 'greet'), /not found/);
        await way.restore();
        await expectInside(name, 'greet', 'hello');
        await expectBooted(name);
      });

      for (const [step, other] of [
        ['publish', `${name}-published`],
        ['copy', `${name}-copy`],
      ] as const) {
        it(`has a name and a machine id of its own after a ${step}`, async () => {
          await way[step]();
          await expectBooted(other);
          assert.equal(await shell(other, `greet; grep -c ${other} /etc/hosts`), 'hello\n1');
          assert.notEqual(
            await shell(other, 'cat /etc/machine-id'),
            await shell(name, 'cat /etc/machine-id'),
          );
          await muster(`delete --force ${other}`);
        });
      }

      it('is exported and imported', async () => {
        await way.takeAway();
        await expectBooted(`${name}-imported`);
        assert.equal(await shell(`${name}-imported`, 'greet'), 'hello');
        await muster(`delete --force ${name} ${name}-imported`);
      });
    });
  }
});

/** A repository for apt with one package, `greet`. */
async function serveRepository(directory: string, address: string): Promise<Server> {
  const tree = path.join(directory, 'greet');
  const control = 'Package: greet\nVersion: 1\nArchitecture: all\nMaintainer: nobody\nDescription: greets\n';
  for (const dir of ['DEBIAN', 'usr/bin']) await mkdir(path.join(tree, dir), { recursive: true });
  await writeFile(path.join(tree, 'DEBIAN/control'), control);
  await writeFile(path.join(tree, 'usr/bin/greet'), '#!/bin/sh\necho hello\n', { mode: 0o755 });
  await runCommand('dpkg-deb', ['--build', tree]);
  const deb = await readFile(`${tree}.deb`);
  const sum = createHash('sha256').update(deb).digest('hex');
  const files = new Map<string, Buffer | string>([
    ['greet.deb', deb],
    ['Packages', `${control}Filename: greet.deb\nSize: ${deb.length}\nSHA256: ${sum}\n`],
  ]);
  const server = createServer(({ url = '' }, response) => {
    const content = files.get(path.basename(url));
    response.statusCode = content === undefined ? 404 : 200;
    response.end(content);
  });
  await once(server.listen(0, address), 'listening');
  return server;
}
