import assert from 'node:assert/strict';
import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { isTrue } from '../../../src/api/conditions.ts';
import { instances, instanceSets, profiles, storageVolumes } from '../../../src/api/generated/resources.ts';
import { planPath, type Plan } from '../../../src/api/plan.ts';
import { readKubeconfig } from '../../../src/membership/client/read-kubeconfig.ts';
import { createTestClient, type TestClient } from '../../support/apiserver/api-client.ts';
import { createTenant } from '../../support/apiserver/tenant.ts';
import { neverAborted } from '../../support/build-objects.ts';
import { createClient, succeed, type Kubectl } from '../../support/clients/run-kubectl.ts';
import { tryMuster } from '../../support/clients/run-muster.ts';
import { SimMembers } from '../../support/members/sim-members.ts';
import { buildObject, listEffects, requestPlan } from '../../support/plan.ts';

const format = (objects: readonly object[]): string =>
  objects.map((one) => JSON.stringify(one)).join('\n---\n');
const buildInstance = (name: string, spec: object = {}, metadata: object = {}) =>
  buildObject('Instance', name, { image: 'busybox', ...spec }, metadata);
const buildSet = (name: string, memory: string, spec: object = {}) =>
  buildObject('InstanceSet', name, {
    replicas: 2,
    updateStrategy: { type: 'Replace' },
    template: { spec: { image: 'busybox', resources: { memory } } },
    ...spec,
  });
const web = { profiles: ['default', 'app'], placement: { member: 'n1' } };
const labels = { labels: { app: 'shop' } };
const inPlace = { updateStrategy: { type: 'InPlace' } };

describe('plan: on three members', function () {
  this.timeout(120_000);
  let members: SimMembers;
  let admin: TestClient;
  let kubectl: Kubectl;
  let kubeconfig: string;

  const plan = (...objects: readonly object[]): Promise<Plan> =>
    requestPlan(admin, { files: [{ file: 'all.yaml', text: format(objects) }] });
  const effectsOf = async (...objects: readonly object[]) => listEffects(await plan(...objects));
  const messagesOf = ({ objects }: Plan): string => JSON.stringify(objects.flatMap(({ effects }) => effects));
  const muster = (line: string, input = '') =>
    tryMuster({ kubectlEnv: { ...process.env, KUBECONFIG: kubeconfig } }, line.split(' '), { input });
  const dryRun = async (...objects: readonly object[]): Promise<string> =>
    (await kubectl.run(['apply', '--dry-run=server', '-f', '-'], format(objects))).stderr;

  before(async () => {
    members = await SimMembers.start();
    kubeconfig = path.join(members.daemons.dataDir('n1'), 'admin.kubeconfig');
    const access = readKubeconfig(kubeconfig);
    admin = createTestClient(access.server, access);
    kubectl = createClient('kubectl', members.daemons.root, ['--kubeconfig', kubeconfig]);
    const objects = [
      buildObject('Profile', 'app', { resources: { memory: '64Mi' } }),
      buildInstance('web', { ...web, description: 'first' }, labels),
      buildInstance('db', { rebuildOnImageUpdate: true, placement: { member: 'n2' } }, labels),
      buildInstance('scratch', { ephemeral: true, placement: { member: 'n3' } }),
      buildSet('pool', '64Mi'),
      buildSet('kept', '64Mi', inPlace),
    ];
    await succeed(kubectl, ['apply', '-f', '-'], format(objects));
    for (const name of ['web', 'db', 'scratch'])
      await members.until(instances, name, ({ status }) => isTrue(status, 'Ready'));
    for (const name of ['pool', 'kept'])
      await members.until(instanceSets, name, ({ status }) => isTrue(status, 'Ready'));
  });

  after(async () => {
    await admin.close();
    await members.daemons[Symbol.asyncDispose]();
  });

  it('plans no change for manifests that are already applied, and stores nothing', async () => {
    const unchanged = await plan(
      buildInstance('web', { ...web, description: 'first' }, labels),
      buildSet('pool', '64Mi'),
    );
    assert.deepEqual([unchanged.level, unchanged.objects.length, listEffects(unchanged)], ['none', 2, []]);
    await plan(buildInstance('new'), buildSet('pool', '80Mi'));
    const { items } = await members.api.list(instances, {}, neverAborted);
    assert.deepEqual(
      items.map(({ metadata, spec }) => `${metadata.name} ${spec.resources?.memory ?? ''}`.trim()),
      ['db', 'kept-0 64Mi', 'kept-1 64Mi', 'pool-0 64Mi', 'pool-1 64Mi', 'scratch', 'web'],
    );
  });

  it('removes a field that has left the manifest, as kubectl does', async () => {
    const { objects } = await plan(buildInstance('web', web, labels));
    assert.deepEqual(objects[0]?.effects, [
      { type: 'Change', fields: ['spec.description'], message: 'spec.description' },
    ]);
  });

  it('lists the instances that a profile change affects, and separates live changes from restarts', async () => {
    const live = await plan(buildObject('Profile', 'app', { resources: { memory: '96Mi' } }));
    assert.deepEqual(listEffects(live), ['Instance web: Change', 'Profile app: Change']);
    assert.match(messagesOf(live), /"spec.resources.memory","cause":"Profile default\/app"/);
    assert.deepEqual(await effectsOf(buildObject('Profile', 'app', { config: { 'environment.A': 'b' } })), [
      'Instance web: Change NeedsRestart',
      'Profile app: Change',
    ]);
  });

  it('reports what a change takes away from an instance', async () => {
    const found = await plan(buildObject('Profile', 'app', { security: { nesting: true } }));
    assert.deepEqual(listEffects(found), ['Instance web: Change Blocked', 'Profile app: Change']);
  });

  it('lists the instances that a network change affects', async () => {
    const [network = ''] = (
      await succeed(kubectl, ['get', 'networks', '-o', 'jsonpath={.items[*].metadata.name}'])
    ).split(' ');
    const object = buildObject('Network', network, { dns: { domain: 'example' } });
    const found = await requestPlan(admin, { changes: [{ action: 'Patch', object }] });
    assert.equal(found.counts.Change, 8);
    assert.match(
      messagesOf(found),
      new RegExp(`"network.${network}.dns.domain","cause":"Network ${network}"`),
    );
  });

  it('reports that a set replaces its replicas, or keeps their disks', async () => {
    assert.deepEqual(await effectsOf(buildSet('pool', '80Mi')), [
      'Instance pool-0: Create Restart Erase',
      'Instance pool-1: Create Restart Erase',
      'InstanceSet pool: Change',
    ]);
    assert.deepEqual(await effectsOf(buildSet('kept', '80Mi', inPlace)), [
      'Instance kept-0: Change',
      'Instance kept-1: Change',
      'InstanceSet kept: Change',
    ]);
    const template = { spec: { image: 'busybox', config: { 'environment.A': 'b' } } };
    assert.deepEqual(await effectsOf(buildSet('kept', '', { ...inPlace, template, replicas: 1 })), [
      'Instance kept-0: Change Restart',
      'Instance kept-1: Change Stop',
      'InstanceSet kept: Change',
    ]);
  });

  it('lists the disks that the new template of a paused InstanceSet would erase', async () => {
    assert.equal((await plan(buildSet('pool', '64Mi', { paused: true }))).level, 'changes');
    const found = await plan(buildSet('pool', '80Mi', { paused: true }));
    assert.deepEqual([found.counts.Erase, /when the set is resumed/.test(messagesOf(found))], [2, true]);
  });

  it('lists the temporary replica of maxSurge', async () => {
    const surging = buildSet('pool', '80Mi', {
      updateStrategy: { type: 'Replace', maxSurge: 1, maxUnavailable: 0 },
    });
    assert((await effectsOf(surging)).includes('Instance pool-2: Create Delete'));
  });

  it('reads unquoted values as kubectl does', async () => {
    const head = 'apiVersion: muster.dev/v1alpha1\nkind: Profile\nmetadata: { name: NAME }\n';
    const files = (name: string, spec: string) => [
      { file: 'p.yaml', text: `${head.replace('NAME', name)}spec: ${spec}` },
    ];
    const found = await requestPlan(admin, { files: files('p', '{ config: { user.version: 1.10 } }') });
    assert.match(messagesOf(found), /Refused.*must be of type string/);
    assert.match(
      (await admin.send('POST', planPath, { spec: { files: files('12', '{}') } })).text,
      /p.yaml:1.*quote it/,
    );
  });

  it('names the members of a move, and what an evacuation does', async () => {
    const moved = await plan(buildInstance('web', { ...web, placement: { member: 'n2' } }, labels));
    assert.deepEqual(listEffects(moved), ['Instance web: Change Restart Move']);
    assert.match(messagesOf(moved), /"from":"n1","to":"n2"/);
    const object = buildObject('Member', 'n3', { evacuated: true });
    const evacuated = await requestPlan(admin, { changes: [{ action: 'Patch', object }] });
    assert(listEffects(evacuated).includes('Instance scratch: Restart Move'), listEffects(evacuated).join());
  });

  it('reports indirect disk erasures, caused by an image update or by stopping an instance', async () => {
    const image = buildObject('Image', 'busybox', { source: { file: 'newer.tar.xz' } });
    const stop = buildObject('Instance', 'scratch', { running: false });
    const changes = [image, stop].map((object) => ({ action: 'Patch', object }) as const);
    assert.deepEqual(listEffects(await requestPlan(admin, { changes })), [
      'Image busybox: Change',
      'Instance db: Restart Erase',
      'Instance scratch: Change Stop Erase',
    ]);
  });

  it('places new instances using objects from the same manifests, and counts earlier planned placements', async () => {
    const devices = { root: { type: 'disk', disk: { path: '/', pool: 'fast' } } };
    const placement = { placementGroup: 'apart' };
    const found = await plan(
      { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop' } },
      buildObject('StoragePool', 'fast', { driver: 'dir' }),
      buildObject(
        'Image',
        'busybox',
        { source: { file: 'busybox.tar.xz', member: 'n1' } },
        { namespace: 'shop' },
      ),
      buildObject('PlacementGroup', 'apart', { policy: 'spread', rigor: 'strict' }, { namespace: 'shop' }),
      ...['a', 'b', 'c', 'd'].map((name) =>
        buildInstance(name, { devices, placement }, { namespace: 'shop' }),
      ),
    );
    const targets = found.objects.flatMap(({ effects }) => effects.flatMap(({ to }) => to ?? []));
    assert.deepEqual(targets.toSorted(), ['n1', 'n2', 'n3']);
    assert.deepEqual([found.level, found.counts], ['failure', { Create: 8, DoesNotFit: 1 }]);
  });

  it('reports each kind of change that violates a placement group, and the moves of a repair', async () => {
    const group = (spec: object = {}) =>
      buildObject('PlacementGroup', 'pair', { policy: 'compact', rigor: 'strict', ...spec });
    const inGroup = (name: string, member?: string) =>
      buildInstance(name, { placement: { placementGroup: 'pair', member } });
    const objects = [group(), inGroup('left'), inGroup('right')];
    await succeed(kubectl, ['apply', '-f', '-'], format(objects));
    await succeed(kubectl, ['wait', '--for=condition=Ready', 'instance/left', 'instance/right']);
    const { status } = await members.until(instances, 'left', () => true);
    const other = status?.member === 'n1' ? 'n2' : 'n1';
    for (const changed of [group({ policy: 'spread' }), inGroup('left', other), inGroup('third', other)]) {
      assert.match(
        await dryRun(changed),
        /^Warning: PlacementGroup pair: the change violates it: .* has left/m,
      );
      assert.match((await effectsOf(changed)).join(), /PlacementGroup pair: (Change )?AtRisk/);
    }
    assert.equal(await dryRun(group({ policy: 'spread', rigor: 'permissive' }), inGroup('third')), '');
    assert.deepEqual(await effectsOf(group({ policy: 'spread', autoRepair: true })), [
      'Instance right: Restart Move',
      'PlacementGroup pair: Change AtRisk',
    ]);
    await succeed(kubectl, ['apply', '-f', '-'], format([group({ policy: 'spread' })]));
    await succeed(kubectl, ['wait', '--for=condition=Satisfied=False', 'placementgroup/pair']);
    assert.equal(await dryRun(group({ policy: 'spread', description: 'no worse' })), '');
    assert.match((await muster('doctor')).stdout, /pair.*instances share a member/);
    await succeed(kubectl, ['delete', '-f', '-'], format(objects));
  });

  it('reports refusals, also of a quota that only the sum exceeds and of a set’s replicas', async () => {
    const hard = { 'count/instances.muster.dev': '9' };
    const found = await plan(
      { apiVersion: 'v1', kind: 'ResourceQuota', metadata: { name: 'most' }, spec: { hard } },
      buildInstance('one', { profiles: ['nowhere'] }),
      buildInstance('typo', { resorces: {} }),
      buildObject('Instanse', 'kind', {}),
      buildSet('more', '64Mi'),
    );
    assert.deepEqual(listEffects(found), [
      'Instance more-0: Create',
      'Instance more-1: Refused',
      'Instance one: Create Blocked',
      'Instance typo: Refused',
      'InstanceSet more: Create',
      'Instanse kind: Refused',
      'ResourceQuota most: Create',
    ]);
    assert.match(
      messagesOf(found),
      /all.yaml:5.*did you mean .{1,2}resources.*did you mean Instance.*exceeded quota/,
    );
  });

  it('validates an object of a kind that the same files define', async () => {
    const schema = {
      type: 'object',
      properties: { spec: { type: 'object', properties: { size: { type: 'integer' } } } },
    };
    const definition = {
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: { name: 'toys.example.com' },
      spec: {
        group: 'example.com',
        scope: 'Namespaced',
        names: { kind: 'Toy', plural: 'toys' },
        versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: schema } }],
      },
    };
    const toy = (name: string, size: unknown) => ({
      ...buildObject('Toy', name, { size }),
      apiVersion: 'example.com/v1',
    });
    assert.deepEqual(await effectsOf(definition, toy('good', 1), toy('bad', 'large')), [
      'CustomResourceDefinition toys.example.com: Create',
      'Toy bad: Refused',
      'Toy good: Create',
    ]);
    assert.equal((await admin.send('GET', '/apis/example.com/v1/toys')).code, 404);
  });

  it('lists the objects that a deletion cascades to', async () => {
    const changes = [{ action: 'Delete', object: buildSet('pool', '') }] as const;
    assert.deepEqual(listEffects(await requestPlan(admin, { changes })), [
      'Instance pool-0: Delete Erase',
      'Instance pool-1: Delete Erase',
      'InstanceSet pool: Delete',
    ]);
  });

  it('predicts that an instance whose owner does not exist is garbage-collected', async () => {
    const ownerReferences = [
      { apiVersion: 'v1', kind: 'ConfigMap', name: 'gone', uid: 'of-another-cluster' },
    ];
    const owned = buildInstance('web', { ...web, description: 'first' }, { ...labels, ownerReferences });
    assert.deepEqual(await effectsOf(owned), ['Instance web: Change Delete Erase']);
    assert.match(await dryRun(owned), /^Warning: Instance web: the root disk and its snapshots are erased/);
  });

  it('refuses to plan more than 10,000 replicas in total', async () => {
    const sets = Array.from({ length: 11 }, (_, index) => buildSet(`s${index}`, '64Mi', { replicas: 1_000 }));
    const { text } = await admin.send('POST', planPath, {
      spec: { files: [{ file: 'f', text: format(sets) }] },
    });
    assert.match(text, /more than 10000 replicas together/);
  });

  it('stays within the caller’s rights, and counts what the caller may not read', async () => {
    const adminTls = readKubeconfig(kubeconfig);
    const tenant = await createTenant({ url: adminTls.server, adminTls, namespace: 'tenant' });
    const ask = (object: ReturnType<typeof buildObject>) =>
      requestPlan(tenant.api, {
        files: [{ file: 'f.yaml', text: format([object]) }],
        pruneSelector: 'app=shop',
      });
    try {
      const existing = await ask(buildInstance('web'));
      const missing = await ask(buildInstance('none'));
      assert.deepEqual(listEffects(existing), ['Instance web: Refused']);
      assert.equal(messagesOf(existing).replace('web', 'none'), messagesOf(missing));
      await succeed(kubectl, ['create', 'role', 'profiles', '--verb=get,patch', '--resource=profiles']);
      await succeed(kubectl, [
        'create',
        'rolebinding',
        'profiles',
        '--role=profiles',
        `--user=${tenant.user}`,
      ]);
      const indirect = await ask(buildObject('Profile', 'app', { config: { 'environment.A': 'b' } }));
      assert.deepEqual([listEffects(indirect), indirect.hidden], [['Profile app: Change'], 1]);
      assert.equal(indirect.counts.NeedsRestart, 1);
    } finally {
      await tenant.close();
    }
  });

  it("lists the instances that a Secret change affects, and never shows the Secret's value", async () => {
    const secret = (value: string) => ({
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: 's' },
      stringData: { key: value },
    });
    await succeed(kubectl, ['apply', '-f', '-'], format([secret('canary-1')]));
    const found = await plan(secret('canary-2'));
    assert.deepEqual(found.objects[0]?.effects[0]?.fields, ['data.key']);
    assert.doesNotMatch(JSON.stringify(found), /canary|Y2FuYXJ5/);
    const reference = (name: string) => ({ envFrom: [{ secretRef: { name } }] });
    assert.deepEqual(await effectsOf(buildInstance('new', reference('missing'))), [
      'Instance new: Create Blocked',
    ]);
    await members.patch(instances, 'db', { spec: reference('s') });
    const used = await plan(secret('canary-2'));
    assert.deepEqual(listEffects(used), ['Instance db: NeedsRestart', 'Secret s: Change']);
    assert.match(messagesOf(used), /"cause":"Secret default\/s"/);
  });

  it('refuses a request that is not a plan', async () => {
    const send = (spec: object) => admin.send('POST', planPath, { spec });
    const object = buildInstance('..');
    assert.match((await send({ file: [] })).text, /spec.file: Forbidden: a Plan has no such field/);
    assert.match((await send({ changes: [{ action: 'Drop', object }] })).text, /action: Unsupported value/);
    assert.match((await send({ changes: [{ action: 'Apply', object: {} }] })).text, /metadata: Required/);
    assert.match(
      (await send({ changes: [{ action: 'Delete', object }] })).text,
      /the name or namespace is not valid/,
    );
    assert.match((await send({ files: [{ file: 'a.yaml', text: 'a: [' }] })).text, /"a.yaml:1.*BadRequest/);
  });

  describe('API Warning headers about disruptive changes', () => {
    it('reach kubectl for a dry run and for diff', async () => {
      const erased = /^Warning: Instance pool-0, pool-1: the root disk and its snapshots are erased/m;
      assert.match(await dryRun(buildSet('pool', '80Mi')), erased);
      assert.match(
        (await kubectl.run(['diff', '-f', '-'], format([buildSet('pool', '80Mi')]))).stderr,
        erased,
      );
      const moved = buildInstance('web', { ...web, placement: { member: 'n2' } }, labels);
      assert.equal(await dryRun(moved), 'Warning: Instance web: restarted for the move\n');
    });

    it('cover scaling, deletions and images', async () => {
      const warn = async (line: string) =>
        (await kubectl.run([...line.split(' '), '--dry-run=server'])).stderr;
      assert.match(await warn('scale instanceset pool --replicas=1'), /Instance pool-1: the root disk/);
      const protect = (security: object | null) =>
        kubectl.run([
          'patch',
          'instance/pool-1',
          '--type=merge',
          '-p',
          JSON.stringify({ spec: { security } }),
        ]);
      await protect({ protectedFromDeletion: true });
      assert.equal(await warn('scale instanceset pool --replicas=1'), '');
      await protect(null);
      assert.match(await warn('delete instanceset pool'), /Instance pool-0, pool-1: the root disk/);
      assert.equal(await warn('delete instanceset pool --cascade=orphan'), '');
      assert.match(
        await warn('patch image busybox --type=merge -p {"spec":{"source":{"file":"newer.tar.xz"}}}'),
        /Instance db: the root disk is rebuilt/,
      );
    });

    it('are absent where nothing is interrupted, and where the write is refused', async () => {
      assert.equal(
        await dryRun(buildSet('kept', '80Mi', inPlace), buildSet('pool', '64Mi', { replicas: 3 })),
        '',
      );
      assert.equal(
        await dryRun(buildInstance('web', { ...web, running: false }, labels), buildInstance('new')),
        '',
      );
      assert.doesNotMatch(await dryRun(buildSet('pool', 'much')), /Warning/);
    });

    it('are also returned for a write that is not a dry run', async () => {
      await members.create(storageVolumes, 'data', { pool: 'local' });
      assert.match(
        (await kubectl.run(['delete', 'storagevolume', 'data'])).stderr,
        /^Warning: StorageVolume data: /,
      );
    });
  });

  describe('muster plan', () => {
    it('prints a table, and exits by the most severe effect', async () => {
      const changed = format([buildSet('pool', '80Mi')]);
      const { code, stdout } = await muster('plan -f -', changed);
      assert.equal(code, 5);
      assert.match(
        stdout,
        /^Instance default\/pool-1 +erase +the root disk .* \(caused by InstanceSet default\/pool\)$/m,
      );
      assert.match(stdout, /^Plan: create: 2, change: 1, restart: 2, erase: 2$/m);
      assert.equal((await muster('plan -f - --allow data-loss', changed)).code, 0);
      const added = await muster('plan -f - -o json --allow none', format([buildInstance('new')]));
      assert.deepEqual([added.code, (JSON.parse(added.stdout) as Plan).counts], [3, { Create: 1 }]);
    });

    it('reads a directory, and prunes by label', async () => {
      const directory = path.join(members.daemons.root, 'app');
      await mkdir(path.join(directory, 'below'), { recursive: true });
      await writeFile(
        path.join(directory, 'web.yaml'),
        format([buildInstance('web', { ...web, description: 'first' }, labels)]),
      );
      await writeFile(path.join(directory, 'below', 'broken.yml'), 'kind: [');
      const { code, stdout } = await muster(`plan -f ${directory} --prune app=shop`);
      assert.equal(code, 5);
      assert.match(stdout, /Instance default\/db +erase[^]*Plan: delete: 1, erase: 1; unchanged: 1/);
      await writeFile(
        path.join(directory, '.db.yaml'),
        format([buildInstance('db', { ephemeral: true, running: false })]),
      );
      assert.match(
        (await muster(`plan -f ${directory}`)).stdout,
        /Instance default\/db +erase +it is ephemeral/,
      );
      await writeFile(path.join(directory, '.db.yaml'), format([buildInstance('db', { ephemeral: true })]));
      assert.match((await muster(`plan -f ${directory}`)).stdout, /db +erase +it becomes ephemeral/);
      await writeFile(path.join(directory, 'new.YAML'), format([buildInstance('new')]));
      assert.doesNotMatch((await muster(`plan -f ${directory}`)).stdout, /create/);
      assert.match((await muster(`plan -f ${directory}/new.YAML`)).stdout, /Plan: create: 1/);
      const broken = await muster(`plan -R -f ${directory}`);
      assert.deepEqual([broken.code, /below\/broken.yml:1/.test(broken.stderr)], [2, true]);
      assert.match(
        (await muster('plan -f - --prune app=shop', '# nothing')).stderr,
        /the files have no objects/,
      );
    });

    it('prints a root disk Warning for "muster rollout resume" too', async () => {
      await succeed(kubectl, ['apply', '-f', '-'], format([buildSet('pool', '80Mi', { paused: true })]));
      assert.match(
        (await muster('rollout resume pool')).stderr,
        /^Warning: Instance pool-0, pool-1: the root disk/m,
      );
    });

    it('reports the conflicts of a server-side apply', async () => {
      await members.patch(profiles, 'app', { spec: { description: 'theirs' } });
      const mine = format([buildObject('Profile', 'app', { description: 'mine' })]);
      const refused = await muster('plan -f - --server-side', mine);
      assert.deepEqual(
        [refused.code, /refused +Apply failed with 1 conflict/.test(refused.stdout)],
        [6, true],
      );
      assert.equal((await muster('plan -f - --server-side --force-conflicts', mine)).code, 0);
    });
  });
});
