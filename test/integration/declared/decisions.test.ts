import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';

import { configMaps, namespaces, secrets } from '../../../src/api/builtin.ts';
import { overruledAnnotation, readOverruled } from '../../../src/api/declared/overruled.ts';
import { commandHeaders } from '../../../src/api/declared/refusals.ts';
import { clusters, instances, members, networkForwards } from '../../../src/api/generated/resources.ts';
import { replicaModeLabel } from '../../../src/api/link/replica.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import type { Resource } from '../../../src/api/resource.ts';
import { controllersGroup, renameManager } from '../../../src/api/names.ts';
import {
  createClusterApi,
  type ClusterApiConnection,
  type ClusterApiOptions,
} from '../../../src/runtime/create-cluster-api.ts';
import { startTestApiServer, type TestApiServer, type TestTls } from '../../support/apiserver/api-server.ts';
import { createKubectl, type Kubectl } from '../../support/clients/run-kubectl.ts';
import { eventually } from '../../support/eventually.ts';
import { takeUnlistedWrites } from '../../support/fail-on-unlisted-writes.ts';

const { signal } = new AbortController();
const tools: Record<string, string[]> = {
  'a client-side apply': [],
  'a server-side apply': ['--server-side'],
  'a forced apply by Flux': ['--server-side', '--force-conflicts', '--field-manager=kustomize-controller'],
  'a server-side apply by Helm': ['--server-side', '--force-conflicts', '--field-manager=helm'],
  'a client-side apply by Argo CD': ['--field-manager=argocd-controller'],
};

describe("the API server: manifests and Muster's decisions", function () {
  this.timeout(60_000);
  let server: TestApiServer;
  let directory: string;
  let kubectl: Kubectl;
  let admin: ClusterApiConnection;
  let controller: ClusterApiConnection;
  let command: ClusterApiConnection;
  let warnings: string[] = [];
  let count = 0;

  before(async () => {
    server = await startTestApiServer();
    directory = await mkdtemp(path.join(tmpdir(), 'muster-decisions-'));
    kubectl = createKubectl(directory, server.url, server.adminTls);
    const connect = (tls: TestTls, more: Partial<ClusterApiOptions> = {}) =>
      createClusterApi({ server: server.url, serverName: 'localhost', ...tls, ...more });
    admin = connect(server.adminTls);
    controller = connect(await server.tlsFor('system:controller:n1', [controllersGroup]));
    command = connect(server.adminTls, {
      extraHeaders: commandHeaders,
      onWarning: (text) => warnings.push(text),
    });
  });
  after(async () => {
    for (const client of [admin, controller, command]) await client.close();
    await server.close();
    await rm(directory, { recursive: true });
  });
  beforeEach(() => {
    count += 1;
    warnings = [];
  });

  const build = <T extends object>(resource: Resource<KubernetesObject>, content: T, metadata = {}) => ({
    apiVersion: resource.apiVersion,
    kind: resource.kind,
    metadata: { name: `o${count}`, ...(resource.namespaced && { namespace: 'default' }), ...metadata },
    ...content,
  });
  const site = (mode: string, labels = {}) =>
    build(namespaces, {}, { labels: { ...labels, [replicaModeLabel]: mode } });
  const read = async <T extends KubernetesObject>(resource: Resource<T>, { metadata }: KubernetesObject) =>
    (await admin.get(resource, metadata, signal)) ?? assert.fail();
  const modeOf = async (manifest: KubernetesObject) =>
    (await read(namespaces, manifest)).metadata.labels?.[replicaModeLabel];
  const write = <T extends KubernetesObject>(
    client: ClusterApiConnection,
    resource: Resource<T>,
    { metadata }: KubernetesObject,
    patch: object,
    options = {},
  ) => client.mergePatch(resource, metadata, patch, options, signal);
  const promote = (client: ClusterApiConnection, manifest: KubernetesObject) =>
    write(client, namespaces, manifest, { metadata: { labels: { [replicaModeLabel]: 'leader' } } });

  for (const [tool, flags] of Object.entries(tools))
    describe(`under ${tool}`, () => {
      const tryApply = (manifest: object, more: string[] = []) =>
        kubectl.run(['apply', '--validate=false', '-f', '-', ...flags, ...more], JSON.stringify(manifest));
      // As in Kubernetes, a server-side apply needs force to change a field that another manager has written.
      const force = flags.includes('--server-side') ? ['--force-conflicts'] : [];
      async function apply(manifest: object, more: string[] = []) {
        const { code, stderr } = await tryApply(manifest, more);
        assert.equal(code, 0, stderr);
        return stderr;
      }

      it('keeps a failover through other edits, until the manifest has agreed', async () => {
        await apply(site('standby'));
        await promote(controller, site('standby'));
        assert.match(
          await apply(site('standby')),
          /set by an automatic failover; to agree, set .*replica-mode\]: "leader"/,
        );
        const settled = await read(namespaces, site('standby'));
        await apply(site('standby'));
        assert.deepEqual(await read(namespaces, settled), settled);
        await apply(site('standby', { team: 'shop' }));
        assert.equal(await modeOf(settled), 'leader');

        await apply(site('leader'));
        assert.deepEqual(readOverruled((await read(namespaces, settled)).metadata), []);
        await apply(site('standby'), force);
        assert.equal(await modeOf(settled), 'standby');
      });

      it('keeps an evacuation until the upgrade ends it, and then has the default that the manifest spells out', async () => {
        const manifest = build(members, { spec: { address: `192.0.2.${count}:8443`, evacuated: false } });
        await apply(manifest);
        await write(controller, members, manifest, {
          spec: { evacuated: true, evacuation: { ignoreQuorum: true } },
        });
        await apply(manifest);
        assert.equal((await read(members, manifest)).spec.evacuated, true);
        const ended = await write(controller, members, manifest, {
          spec: { evacuated: null, evacuation: null },
        });
        assert.deepEqual([ended.spec, readOverruled(ended.metadata)], [manifest.spec, []]);
        await apply(manifest);
      });

      it('keeps a second evacuation that begins before the manifest is applied again', async () => {
        const manifest = build(members, { spec: { address: `192.0.2.${count}:8443`, evacuated: false } });
        await apply(manifest);
        for (const evacuated of [true, null, true])
          await write(controller, members, manifest, { spec: { evacuated } });
        await apply(manifest);
        assert.equal((await read(members, manifest)).spec.evacuated, true);
      });

      it('keeps the references that two renames have changed in a list', async () => {
        const manifest = build(instances, { spec: { image: 'a', boot: { after: ['cache', 'db'] } } });
        await apply(manifest);
        for (const after of [
          ['cache', 'db2'],
          ['cache', 'db3'],
        ]) {
          await write(
            controller,
            instances,
            manifest,
            { spec: { boot: { after } } },
            { fieldManager: renameManager },
          );
          await apply(manifest);
          assert.deepEqual((await read(instances, manifest)).spec.boot.after, after);
        }
      });

      it('does not create a deleted object again until its manifest changes', async () => {
        const manifest = build(instances, { spec: { image: 'a', resources: { cpus: 1, memory: '1Gi' } } });
        await apply(manifest);
        await write(admin, instances, manifest, {
          spec: { description: 'by hand', resources: { cpus: 2, memory: null } },
        });
        await controller.delete(
          instances,
          manifest.metadata,
          { tombstone: { cause: 'Renamed', successor: 'web' } },
          signal,
        );
        const relabelled = { ...manifest, metadata: { ...manifest.metadata, labels: { commit: '2' } } };
        assert.match(
          (await tryApply(relabelled)).stderr,
          /it was renamed to web, so the same manifest does not create it again/,
        );
        assert.equal(await admin.get(instances, manifest.metadata, signal), undefined);

        await apply({ ...manifest, spec: { ...manifest.spec, image: 'b' } });
        await admin.delete(instances, manifest.metadata, {}, signal);
        await apply(manifest);
      });

      it('does not bring back a revoked Secret, but takes a new value', async () => {
        const manifest = build(secrets, { stringData: { password: 'leaked' } });
        await apply(manifest);
        await controller.delete(secrets, manifest.metadata, { tombstone: { cause: 'Revoked' } }, signal);
        assert.match((await tryApply(manifest)).stderr, /used up or revoked/);
        await admin.create(secrets, { ...manifest, stringData: { password: 'new' } }, signal);
        assert.match((await tryApply(manifest, force)).stderr, /used up or revoked/);
        await apply({ ...manifest, stringData: { password: 'new' } });

        await write(controller, secrets, manifest, { data: { password: btoa('renewed') } });
        const warning = await apply({ ...manifest, stringData: { password: 'new' } });
        assert.match(warning, /to agree, change data.password/);
        assert.equal(atob((await read(secrets, manifest)).data.password), 'renewed');
      });

      it('names the tool to a command, whose edit the next apply reverts', async () => {
        const manifest = build(instances, { spec: { image: 'a', running: true } });
        await apply(manifest);
        await write(command, instances, manifest, { spec: { description: 'not declared' } });
        assert.deepEqual(warnings, []);
        await write(command, instances, manifest, { spec: { running: false } });
        await command.delete(instances, manifest.metadata, { isDryRun: true }, signal);
        const name = /Flux|Argo CD|Helm/.exec(tool)?.[0] ?? 'kubectl apply';
        assert.match(
          warnings[0],
          new RegExp(`^${name} .* declares spec.running of Instance o\\d+, and undoes this`),
        );
        assert.match(warnings[1], new RegExp(`^${name} .* declares Instance o\\d+, and undoes this`));
        assert.deepEqual(readOverruled((await read(instances, manifest)).metadata), []);
      });

      it('leaves the disk of a replica alone, whatever its original was asked to do', async () => {
        const namespace = `o${count}`;
        await admin.create(namespaces, build(namespaces, {}), signal);
        const manifest = build(
          instances,
          { spec: { image: 'a', running: true, moveToPool: 'once' } },
          { namespace },
        );
        await admin.create(instances, { ...manifest, spec: { image: 'a', running: false } }, signal);
        await write(admin, namespaces, site('standby'), {
          metadata: { labels: { [replicaModeLabel]: 'standby' } },
        });
        await apply(manifest, force);
        await promote(admin, site('standby'));
        await apply(manifest);
        const { moveToPool, running } = (await read(instances, manifest)).spec;
        assert.deepEqual({ moveToPool, running }, { moveToPool: undefined, running: true });

        await apply({ ...manifest, spec: { ...manifest.spec, moveToPool: 'again' } });
        assert.equal((await read(instances, manifest)).spec.moveToPool, 'again');
      });
    });

  const applyAs = <T extends KubernetesObject>(fieldManager: string, resource: Resource<T>, manifest: T) =>
    admin.apply(resource, manifest, { fieldManager, isForced: true }, signal);

  it('keeps a promotion by a command from a tool that joins later, and from one whose manifest is outdated', async () => {
    await applyAs('first', namespaces, site('standby'));
    await promote(command, site('standby'));
    await applyAs('second', namespaces, site('standby'));
    await applyAs('first', namespaces, site('leader'));
    await applyAs('second', namespaces, site('standby'));
    assert.equal(await modeOf(site('standby')), 'leader');
    await applyAs('first', namespaces, site('standby'));
    assert.equal(await modeOf(site('standby')), 'standby');
  });

  it('keeps a failover from the patches of Helm 3, and from Argo CD after kubectl has applied the same manifest', async () => {
    const demote = (fieldManager: string) =>
      write(admin, namespaces, site('standby'), site('standby'), { fieldManager });
    for (const first of ['helm', 'helm-controller', 'kubectl']) {
      count += 1;
      const manifest = JSON.stringify(site('standby'));
      if (first === 'kubectl') await kubectl.run(['apply', '--validate=false', '-f', '-'], manifest);
      else await admin.create(namespaces, site('standby'), signal, { fieldManager: first });
      await promote(controller, site('standby'));
      await demote(first === 'kubectl' ? 'argocd-controller' : first);
      assert.equal(await modeOf(site('standby')), 'leader', first);
    }
  });

  it('does not create a renamed VM again from Helm, which owns the fields that admission has added', async () => {
    const manifest = build(instances, { spec: { image: 'a', type: 'virtual-machine' } });
    await admin.create(instances, manifest, signal, { fieldManager: 'helm' });
    await controller.delete(instances, manifest.metadata, { tombstone: { cause: 'Renamed' } }, signal);
    await assert.rejects(
      admin.create(instances, manifest, signal, { fieldManager: 'helm' }),
      /it was renamed/,
    );
  });

  it("lets the manifest win after a user's edit, and once the record is removed", async () => {
    await applyAs('tool', namespaces, site('standby'));
    await promote(admin, site('standby'));
    await applyAs('tool', namespaces, site('standby'));
    assert.equal(await modeOf(site('standby')), 'standby');

    await promote(controller, site('standby'));
    await write(admin, namespaces, site('standby'), {
      metadata: { annotations: { [overruledAnnotation]: null } },
    });
    await applyAs('tool', namespaces, site('standby'));
    assert.equal(await modeOf(site('standby')), 'standby');
  });

  it('takes neither a record nor a tombstone from a user', async () => {
    const manifest = site('standby');
    await applyAs('tool', namespaces, manifest);
    const { annotations } = (await promote(controller, manifest)).metadata;
    await write(admin, namespaces, manifest, { metadata: { annotations: { [overruledAnnotation]: null } } });
    const forged = await write(admin, namespaces, manifest, { metadata: { annotations } });
    const copy = await admin.create(
      namespaces,
      { ...manifest, metadata: { name: `copy${count}`, annotations } },
      signal,
    );
    assert.deepEqual([readOverruled(forged.metadata), readOverruled(copy.metadata)], [[], []]);

    const instance = build(instances, { spec: { image: 'a' } });
    await applyAs('tool', instances, instance);
    await admin.delete(instances, instance.metadata, { tombstone: { cause: 'Renamed' } }, signal);
    await applyAs('tool', instances, instance);
  });

  it('keeps the end of a shutdown, and accepts the next request', async () => {
    const manifest = (request: string) =>
      build(clusters, { spec: { shutdown: { request } } }, { name: 'cluster' });
    await applyAs('tool', clusters, manifest('monday'));
    await write(controller, clusters, manifest(''), { spec: { shutdown: null } });
    assert.equal((await applyAs('tool', clusters, manifest('monday'))).spec?.shutdown, undefined);
    assert.deepEqual((await applyAs('tool', clusters, manifest('friday'))).spec.shutdown, {
      request: 'friday',
    });
  });

  it('reports a write that is not listed, which fails any other test, and keeps it', async () => {
    const manifest = build(networkForwards, {
      spec: {
        network: 'a',
        listenAddress: '192.0.2.1',
        description: 'mine',
        targets: [{ instance: 'a' }],
        ports: [{ protocol: 'TCP', port: 80 }],
      },
    });
    await applyAs('tool', networkForwards, manifest);
    await write(controller, networkForwards, manifest, { spec: { description: 'theirs' } });
    assert.deepEqual(takeUnlistedWrites(), ['controller wrote NetworkForward spec.description of tool']);
    assert.equal((await applyAs('tool', networkForwards, manifest)).spec.description, 'theirs');
  });

  it('moves the tombstones of Secrets out of the sight of viewers at level 8, where they still hold', async () => {
    const setLevel = async (featureLevel: number) => {
      const cluster = await applyAs('tool', clusters, build(clusters, { spec: {} }, { name: 'cluster' }));
      await controller.mergePatch(
        clusters,
        cluster.metadata,
        { status: { featureLevel } },
        { subresource: 'status' },
        signal,
      );
    };
    async function revoke(name: string) {
      const manifest = build(
        secrets,
        { data: { password: btoa('leaked') } },
        { namespace: 'muster-system', name },
      );
      await applyAs('tool', secrets, manifest);
      await controller.delete(secrets, manifest.metadata, { tombstone: { cause: 'Revoked' } }, signal);
      return manifest;
    }
    const place = { namespace: 'muster-system', name: 'tombstones.secrets.muster-system' };
    await setLevel(7);
    const before = await revoke('earlier');
    assert(await admin.get(configMaps, place, signal));
    await setLevel(8);
    await eventually('the move', 10_000, async () => assert(!(await admin.get(configMaps, place, signal))));
    for (const manifest of [before, await revoke('later')])
      await assert.rejects(applyAs('tool', secrets, manifest), /used up or revoked/);
    assert.equal(await admin.get(configMaps, place, signal), undefined);
  });

  it('leaves no tombstone of an object without a manifest', async () => {
    const instance = build(instances, { spec: { image: 'a' } }, { namespace: 'muster-system' });
    await admin.create(instances, instance, signal);
    await controller.delete(instances, instance.metadata, { tombstone: { cause: 'Renamed' } }, signal);
    const place = { namespace: 'muster-system', name: 'tombstones.instances.muster-system' };
    assert.equal(await admin.get(configMaps, place, signal), undefined);
  });
});
