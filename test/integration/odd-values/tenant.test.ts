import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import fc from 'fast-check';
import { load } from 'js-yaml';
import { tryCommand } from '../../../scripts/lab/run-command.ts';
import { root } from '../../../scripts/root.ts';
import type { InstanceSpec } from '../../../src/api/generated/instance.ts';
import { markRules } from '../../../src/api/generated/marks.ts';
import { imageRemotes, instances, profiles, restrictions } from '../../../src/api/generated/resources.ts';
import { musterApiVersion as apiVersion } from '../../../src/api/meta.ts';
import type { ServedKind } from '../../../src/apiserver/schema/served-kind.ts';
import { onConfinedError } from '../../../src/base/confine-error.ts';
import { describeStack } from '../../../src/base/describe-error.ts';
import { readKubeconfig } from '../../../src/membership/client/read-kubeconfig.ts';
import { findReleasePaths } from '../../../src/daemon/run/paths.ts';
import { describeDataDir } from '../../../src/membership/files/data-dir.ts';
import type { ClusterApi } from '../../../src/runtime/cluster-api.ts';
import { createTenant, type Tenant } from '../../support/apiserver/tenant.ts';
import { tryMuster } from '../../support/clients/run-muster.ts';
import { kubectlPath } from '../../support/cluster.ts';
import { eventually } from '../../support/eventually.ts';
import { readDefinitions } from '../../support/kinds.ts';
import { DaemonCluster } from '../../support/members/daemon-cluster.ts';
import { oddDocuments, oddTexts } from '../../support/odd-values/odd-values.ts';
import { OddWriter, type Mark } from '../../support/odd-values/odd-writer.ts';
import { listBaseSpecs } from '../../support/odd-values/tenant-kinds.ts';
import { createRandom } from '../../proof/random.ts';
import { readSeed } from '../../../scripts/test/seed.ts';
import { isolateProcess } from '../../../src/base/isolation.ts';
import { grant } from '../../support/apiserver/rights.ts';
import { readDiskID } from '../../../src/api/storage/disk-requests.ts';
import { backupLabel } from '../../../src/api/cluster/backup.ts';
import { standbyLabel } from '../../../src/api/storage/snapshot-names.ts';

const namespace = 'odd';
const { signal } = new AbortController();
const labelValues = ['', '0', 'true', 'base', 'constructor', 'x'.repeat(63)];
const lxcLists = [
  'list --all-projects',
  'list --all-projects --format json',
  'project list',
  'network list',
  'storage list',
  'storage volume list local --all-projects',
  'cluster list',
  ...[
    'image list',
    'image alias list',
    'profile list',
    'network acl list',
    'network forward list musterbr0',
    'info base',
  ].map((line) => `${line} --project ${namespace}`),
];

/** Returns the labels and annotations that Muster reads on the kind, except those that only it may write. */
function listMarks({ kind }: ServedKind): readonly Mark[] {
  const text = readFileSync(path.join(root, 'src/api/marks/marks.yaml'), 'utf8');
  return Object.entries(load(text) as Record<string, { on: string; part: string }>).flatMap(
    ([name, { on, part }]): Mark[] => {
      const key = `muster.dev/${name}`;
      if (!new RegExp(`\\b${kind}\\b|^any kind|^what `).test(on)) return [];
      if (['cluster', 'transfers'].includes(markRules.get(key)?.guard ?? '')) return [];
      if (kind === 'Snapshot' && [backupLabel, standbyLabel].includes(key)) return [];
      return part === 'label'
        ? [{ key, part: 'labels', values: labelValues }]
        : [
            {
              key,
              part: 'annotations',
              values: [
                ...oddDocuments,
                ...fc.sample(fc.constantFrom(...oddTexts), 5),
                'true',
                'spec.__proto__',
              ],
            },
          ];
    },
  );
}

describe('a restricted tenant who stores unusual values', function () {
  this.bail(true); // each case continues from the previous one
  this.timeout(600_000);
  const confined = new Set<string>();
  let stopListening: () => void;
  let cluster: DaemonCluster;
  let admin: ClusterApi;
  let tenant: Tenant;
  let writer: OddWriter;
  let env: NodeJS.ProcessEnv;
  const kinds: ServedKind[] = [];
  let ordinaryCount = 0;

  /** Returns the instance once it runs. Its work queues after that of the namespace's earlier objects. */
  async function launch(name: string, more: Partial<InstanceSpec> = {}) {
    const metadata = { name, namespace };
    await admin.create(
      instances,
      { apiVersion, kind: 'Instance', metadata, spec: { image: 'base', running: true, ...more } },
      signal,
    );
    await eventually(`instance ${name} to run`, 180_000, async () => {
      const { status } = (await admin.get(instances, metadata, signal)) ?? {};
      assert.equal(status?.state, 'Running', JSON.stringify(status));
    });
  }

  async function assertClusterWorks(): Promise<void> {
    const name = `ordinary-${(ordinaryCount += 1)}`;
    await launch(name);
    const run = async (program: string, line: string): Promise<string> => {
      const { code, stdout, stderr } = await tryCommand(program, line.split(' '), {
        env,
        input: '',
        timeoutMs: 180_000,
      });
      assert.equal(code, 0, `${path.basename(program)} ${line}: ${stderr}`);
      return stdout;
    };
    const plurals = [...kinds.map(({ plural }) => `${plural}.muster.dev`), 'pods', 'nodes', 'events'];
    assert.match(await run(kubectlPath, `get ${plurals.join()} -A -o wide`), new RegExp(`pod/${name} `));
    const outputs = [];
    for (const line of lxcLists) outputs.push(await run(path.join(root, 'build/lxd/usr/bin/lxc'), line));
    assert.match(outputs[0], new RegExp(`${name} +\\| RUNNING`));
    for (const line of [
      'list -A -o wide',
      'list -A status=running',
      `image list -n ${namespace}`,
      `volume list -n ${namespace}`,
    ]) {
      const { code, stdout, stderr } = await tryMuster({ kubectlEnv: env }, line.split(' '));
      assert.equal(code, 0, `muster ${line}: ${stderr}`);
      assert.doesNotMatch(stdout, /<error>/);
      assert.match(stdout, /\bbase\b/);
    }
    const doctor = await tryMuster({ kubectlEnv: env }, ['doctor', '--data-dir', cluster.dataDir('n1')]);
    assert.match(doctor.stdout, /^\w+ +member n1 /m, doctor.stderr);
    assert.doesNotMatch(doctor.stdout, /^FAIL +cluster |cannot be checked/m);
    // A confined error harms no other object, but is still a bug.
    assert.deepEqual([...confined], []);
  }

  before(async () => {
    stopListening = onConfinedError(({ error }) => confined.add(describeStack(error)));
    // The member runs in this process, so an error that would end it fails the test.
    cluster = await DaemonCluster.create();
    assert.equal((await cluster.init('n1')).code, 0);
    // No value may make it contact a server. This lasts for the process, so the file has a directory of its own.
    isolateProcess();
    await cluster.start('n1', [], 'isolated', findReleasePaths().defaultManifests);
    admin = cluster.api('n1');
    const { adminKubeconfig } = describeDataDir(cluster.dataDir('n1'));
    const { server: url, ...adminTls } = readKubeconfig(adminKubeconfig);
    env = {
      ...process.env,
      HOME: cluster.root,
      KUBECONFIG: adminKubeconfig,
      LXD_CONF: path.join(cluster.root, 'lxc'),
      LXD_DIR: path.join(cluster.dataDir('n1'), 'lxd'),
    };
    await eventually('the default objects', 60_000, async () =>
      assert.ok(await admin.get(profiles, { name: 'default', namespace: 'default' }, signal)),
    );
    await admin.create(
      imageRemotes,
      { apiVersion, kind: 'ImageRemote', metadata: { name: 'base' }, spec: { url } },
      signal,
    );
    tenant = await createTenant({ url, adminTls, namespace });
    const definitions = readDefinitions().map(({ kind }) => kind);
    // The most lenient Restriction, so that the values cover those of every other.
    const rules =
      definitions.find(({ kind }) => kind === 'Restriction')?.schema.properties?.['spec']?.properties ?? {};
    const flags = Object.keys(rules).filter((name) => rules[name].type === 'boolean');
    const spec = {
      ...Object.fromEntries(flags.map((name) => [name, true])),
      devices: rules['devices'].items?.enum as [],
    };
    await admin.create(
      restrictions,
      { apiVersion, kind: 'Restriction', metadata: { name: 'default', namespace }, spec },
      signal,
    );
    const bases = listBaseSpecs({ url });
    for (const kind of definitions.filter(({ namespaced }) => namespaced)) {
      const object = { apiVersion, kind: kind.kind, metadata: { name: 'base' }, spec: bases[kind.kind] };
      const { text } = await tenant.api.send('POST', `${tenant.path(kind.plural)}?dryRun=All`, object);
      if (!text.includes('cannot create resource')) kinds.push(kind);
    }
    assert.deepEqual(kinds.map(({ kind }) => kind).toSorted(), Object.keys(bases).toSorted());
    kinds.sort((a, b) => Object.keys(bases).indexOf(a.kind) - Object.keys(bases).indexOf(b.kind));
    const create = async (name: string, objectName = 'base') => {
      const collection = tenant.path(kinds.find(({ kind }) => kind === name)?.plural ?? '');
      const object = { apiVersion, kind: name, metadata: { name: objectName }, spec: bases[name] };
      const { code, text } = await tenant.api.send('POST', collection, object);
      assert.equal(code, 201, text);
    };
    await create('Image');
    // Protected, so that no rename or Transfer takes it away.
    const security = { protectedFromDeletion: true };
    await launch('base', { security });
    const target = await admin.create(
      instances,
      {
        apiVersion,
        kind: 'Instance',
        metadata: { name: 'target', namespace },
        spec: { image: 'absent', security },
      },
      signal,
    );
    await create('Snapshot', 'spare');
    await grant(admin, 'User', tenant.user, {
      apiGroups: ['muster.dev'],
      resources: ['clusterlinks'],
      verbs: ['use'],
    });
    for (const name of [
      'Profile',
      'StorageVolume',
      'Snapshot',
      'PlacementGroup',
      'NetworkACL',
      'NetworkAddressSet',
    ])
      await create(name);
    // Not `Math.random`, which the member calls too.
    const random = createRandom(readSeed());
    writer = new OddWriter(tenant, { url, diskID: readDiskID(target) }, () => random.next());
  });
  after(async () => {
    stopListening();
    await tenant.close();
    await cluster[Symbol.asyncDispose]();
  });

  it('can store one in every field, label and annotation', async () => {
    const missing = new Set(kinds.flatMap(listMarks).map(({ key }) => key));
    for (const kind of kinds) {
      await writer.storeFields(kind);
      for (const key of await writer.storeMarks(kind, listMarks(kind))) missing.delete(key);
    }
    assert.deepEqual(
      Object.fromEntries(writer.refused),
      {},
      'add an example or a companion to tenant-kinds.ts',
    );
    assert.deepEqual([...missing], []);
  });

  it('stops no controller and no list with them', assertClusterWorks);

  it('stops none by changing them', async () => {
    await writer.changeAll();
    await assertClusterWorks();
  });

  it('stops none by deleting them', async () => {
    await writer.deleteAll();
    await assertClusterWorks();
  });
});
