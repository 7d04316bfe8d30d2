import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { load } from 'js-yaml';
import { describeNetwork } from '../../scripts/lab/spec.ts';
import { root } from '../../scripts/root.ts';
import { instances, profiles } from '../../src/api/generated/resources.ts';
import { valueAt } from '../../src/base/json-object.ts';
import { routeGroups } from '../../src/lxd-api/routes.ts';
import { buildBinding, buildPolicy, buildRule } from '../support/apiserver/admission-policies.ts';
import { usePrompt } from '../support/clients/prompt.ts';
import { clusterTimeoutMs } from '../support/cluster.ts';
import { useLinkedClusters } from '../support/clusters/linked-clusters.ts';
import { createLxdClient } from '../support/lxd-api.ts';
import { startGitServer } from '../support/servers/git-server.ts';
import { makeTenant, syncNow } from '../support/workloads/git-objects.ts';
import { applyImage, buildInstance } from '../support/workloads/instances.ts';
import { letIn } from '../support/workloads/replication.ts';

const denial = /ValidatingAdmissionPolicy 'frozen' with binding 'frozen' denied request/;
const changed = { config: { 'limits.memory': '96MiB' } };
const source = { type: 'image', alias: 'busybox' };

/** A request that would create or change an instance. The route's `:name` is `web`, or the profile `base`. */
const lxdWays: Readonly<Record<string, readonly object[]>> = {
  'POST /instances': [
    { name: 'new', source },
    { name: 'new', source: { type: 'copy', source: 'web' } },
  ],
  'PUT /instances': [{ state: { action: 'start' } }],
  'PUT /instances/:name': [{ ...changed, profiles: ['default'] }, { restore: 'early' }],
  'PATCH /instances/:name': [changed],
  'POST /instances/:name': [{ name: 'new' }, { name: 'web', migration: true, pool: 'other' }],
  'PUT /instances/:name/state': [{ action: 'start' }],
  'POST /instances/:name/rebuild': [{ source: { type: 'image', alias: 'second' } }],
  'POST /profiles': [{ name: 'later', ...changed }],
  'PUT /profiles/:name': [changed],
  'PATCH /profiles/:name': [changed],
  'POST /profiles/:name': [{ name: 'new' }],
};
/** The paths whose routes write no instance and no profile. */
const otherPaths = `
  / /instances/:name/snapshots /instances/:name/snapshots/:snapshot /instances/:name/exec /instances/:name/files
  /instances/:name/console /instances/:name/backups /instances/:name/backups/:backup
  /images /images/aliases /images/aliases/*name /images/:fingerprint /images/:fingerprint/secret /images/:fingerprint/refresh
  /projects /projects/:name /networks /networks/:name /networks/:name/forwards /networks/:name/forwards/:address
  /network-acls /network-acls/:name /storage-pools /storage-pools/:pool /storage-pools/:pool/volumes
  /storage-pools/:pool/volumes/custom /storage-pools/:pool/volumes/custom/:name
  /storage-pools/:pool/volumes/custom/:name/snapshots /storage-pools/:pool/volumes/custom/:name/snapshots/:snapshot
  /storage-pools/:pool/volumes/custom/:name/backups /storage-pools/:pool/volumes/custom/:name/backups/:backup
  /cluster/certificate /cluster/members /cluster/members/:name /cluster/members/:name/state /cluster/groups
  /cluster/groups/:name /certificates /certificates/:fingerprint`.split(/\s+/);

/** A command that starts the Operation. Undefined if the action leaves every Instance object as it is. */
const operationWays: Readonly<Record<string, string | undefined>> = {
  Restart: undefined,
  Publish: undefined,
  ForceStop: 'stop --force running',
  Restore: 'restore web early --with-settings',
  Rebuild: 'rebuild second web',
  Copy: 'copy web new',
  RestoreBackup: 'backup restore --instance web --as new',
  RestoreTrash: 'trash restore --instance gone',
  Rename: 'rename web new',
  Move: 'move web --storage other',
};

const commandWays = [
  'launch busybox new',
  'config set web limits.memory=96MiB',
  'profile set base limits.memory=96MiB',
  'import ~/web.tar new',
  'copy b:far new',
  'copy web new --target-project other',
  'backup restore ~/backups --instance web --as new',
];

describe('smoke: a policy holds on every way in', function () {
  this.timeout(clusterTimeoutMs);
  const open = useLinkedClusters({
    a: { name: 'vapa', members: 1, prepare: applyImage },
    b: { name: 'vapb', members: 1, prepare: applyImage },
    hasKey: true,
  });
  const { attempt, muster, refused } = usePrompt(() => open().a);
  const far = usePrompt(() => open().b);
  const listSpecs = async () =>
    [...(await open().a.list(instances)), ...(await open().a.list(profiles))]
      .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
      .map(({ metadata, spec }) => [metadata.name, spec]);
  let specs: unknown;
  async function save(name: string, ...items: readonly object[]): Promise<string> {
    const file = path.join(open().a.directory, name);
    await writeFile(file, JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
    return file;
  }

  before(async () => {
    const { a, b } = open();
    await mkdir(path.join(a.directory, 'backups'));
    await Promise.all([letIn(a, 'b'), letIn(b, 'a'), far.muster('create busybox far')]);
    for (const line of [
      'storage create other dir',
      'project create other',
      'profile create base',
      'create busybox web -p default -p base -c limits.cpu=2',
      'snapshot web early',
      'publish web/early --alias second',
      'config set web limits.cpu=1',
      'launch busybox running',
      'create busybox gone',
      'delete gone',
      'export web ~/web.tar',
      'backup create nightly ~/backups --member n1 --backup-format full --encryption none',
      'backup run nightly',
    ])
      await muster(line);
    const waiting = {
      ...buildInstance('waiting'),
      spec: { image: 'busybox', running: false, profiles: ['later'] },
    };
    // It would also deny whatever the controllers and the hosts write, if they were not exempt.
    const policy = buildPolicy('frozen', { validations: [{ expression: 'false' }] });
    await a.kubectl(['create', '-f', await save('policy.json', waiting, policy, buildBinding('frozen'))]);
    specs = await listSpecs();
  });
  afterEach(async () => assert.deepEqual(await listSpecs(), specs));

  const writingRoutes = routeGroups
    .flatMap(({ routes }) => routes.map(({ method, path: route }) => `${method} ${route || '/'}`))
    .filter((route) => /^(POST|PUT|PATCH) /.test(route) && !otherPaths.includes(route.split(' ')[1] ?? ''));
  for (const route of writingRoutes)
    it(`denies LXD's ${route}`, async () => {
      const [method = '', pattern = ''] = route.split(' ');
      const asked = `/1.0${pattern.replace(':name', pattern.startsWith('/profiles') ? 'base' : 'web')}`;
      const lxd = createLxdClient(path.join(open().a.lab.member(1).dataDirectory, 'lxd', 'unix.socket'));
      for (const body of lxdWays[route] ?? assert.fail('the route has no case'))
        await assert.rejects(lxd.call(method, asked, body), denial);
    });

  const crd = load(readFileSync(path.join(root, 'crds/operation.yaml'), 'utf8')) as {
    spec: { versions: object[] };
  };
  const actionPath = 'schema.openAPIV3Schema.properties.spec.properties.action.enum'.split('.');
  for (const action of valueAt(crd.spec.versions[0], actionPath) as string[])
    it(`lets no Operation ${action} change an instance`, async () => {
      assert(action in operationWays, 'the action has no case');
      const line = operationWays[action];
      if (line !== undefined) await refused(line, denial);
      else await muster(action === 'Restart' ? 'restart running' : 'publish web --alias third');
    });

  for (const line of commandWays) it(`denies "muster ${line}"`, () => refused(line, denial));

  it('denies a copy that a linked cluster sends', () => far.refused('copy far a:', denial));

  it('denies kubectl and a set, and the plan says so', async () => {
    const template = { spec: { image: 'busybox' } };
    const set = { ...buildInstance('new'), kind: 'InstanceSet', spec: { replicas: 1, template } };
    for (const object of [buildInstance('new'), set]) {
      const file = await save('new.json', object);
      await assert.rejects(open().a.kubectl(['apply', '--server-side', '-f', file]), denial);
      const { code, stderr, stdout } = await attempt(['plan', '-f', file]);
      assert.match(stdout + stderr, denial);
      assert.notEqual(code, 0);
    }
  });

  it('plans with a policy that the same files bring', async () => {
    const matchConstraints = { resourceRules: [buildRule('profiles')] };
    const policy = buildPolicy('coming', { matchConstraints, validations: [{ expression: 'false' }] });
    const file = await save('coming.json', policy, buildBinding('coming'), {
      ...buildInstance('planned'),
      kind: 'Profile',
      spec: {},
    });
    assert.match((await attempt(['plan', '-f', file])).stdout, /'coming' denied request/);
  });

  it('denies a commit', async () => {
    const { a } = open();
    await using server = await startGitServer({ host: `${describeNetwork(a.lab.spec)}.1` });
    await using api = a.openApi(1);
    const repository = await server.create('shop');
    await repository.commit({ 'new.json': buildInstance('new') });
    await makeTenant(api, 'default');
    await a.kubectl([
      'patch',
      'cluster',
      'cluster',
      '--type=merge',
      '-p',
      JSON.stringify({ spec: { gitServers: [server.url] } }),
    ]);
    await attempt(`git add shop ${repository.url} --service-account git`);
    assert.match(await syncNow(api, { namespace: 'default', name: 'shop' }), denial);
  });

  it('lists the instances that violate it', async () => {
    assert.match(
      await muster('policy violations frozen'),
      /default +Instance +web +frozen +Deny +failed expression: false/,
    );
  });
});
