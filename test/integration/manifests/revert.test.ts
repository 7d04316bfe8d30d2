import assert from 'node:assert/strict';

import { roleBindings } from '../../../src/api/builtin.ts';
import { isTrue } from '../../../src/api/conditions.ts';
import * as ours from '../../../src/api/generated/resources.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import { findRemovalRule } from '../../../src/api/removal/find-removal-rule.ts';
import { builtInKinds } from '../../../src/apiserver/schema/builtin/built-in-kinds.ts';
import { readKubeconfig } from '../../../src/membership/client/read-kubeconfig.ts';
import { limitFinders } from '../../../src/plan/prune/list-limited.ts';
import type { ClusterApi } from '../../../src/runtime/cluster-api.ts';
import { desiredStateOf } from '../../../src/runtime/commit.ts';
import { createClusterApi } from '../../../src/runtime/create-cluster-api.ts';
import { createRandom } from '../../proof/random.ts';
import { neverAborted } from '../../support/build-objects.ts';
import { eventually } from '../../support/eventually.ts';
import type { GitSite, SiteRepository } from '../../support/members/git-site.ts';
import { buildObject } from '../../support/plan.ts';
import { siteNamespace, undeclarableKinds, type SiteObject } from '../../support/workloads/site-manifests.ts';
import { fileOf, nameOf, startWholeSite } from '../../support/workloads/start-whole-site.ts';
import { checkGenerations } from '../../support/workloads/check-generations.ts';

const storedKinds = [
  ...Object.values(ours),
  ...builtInKinds
    .filter(({ isAbsent, storedAs, view }) => (isAbsent ?? storedAs ?? view) === undefined)
    .map(({ group, kind, version }) => ({
      kind,
      apiVersion: group === '' ? version : `${group}/${version}`,
    })),
];
const seeds = [1, 2, 3, 4];

describe('manifests: a revert undoes a prune', function () {
  this.timeout(90_000);
  this.bail(true); // each case continues from the previous one
  const opened = new AsyncDisposableStack();
  let site: GitSite;
  let repository: SiteRepository;
  let tenant: ClusterApi;
  let all: readonly SiteObject[];

  const add = (objects: readonly SiteObject[]) =>
    repository.push(Object.fromEntries(objects.map((one) => [fileOf(one), one.object])));
  const listOfKinds = (kinds: readonly string[]) => all.filter(({ object }) => kinds.includes(object.kind));
  const readAll = () => Promise.all(all.map(({ object }) => site.get(object)));
  const readWorkloads = async () =>
    (await site.api.list(ours.instances, { namespace: siteNamespace }, neverAborted)).items.map(
      ({ metadata: { uid }, status }) => [uid, status?.diskID, status?.startedAt, isTrue(status, 'Ready')],
    );
  /** The revert may renew the UID only where the fate says that nothing depends on it. */
  const readState = async () => ({
    workloads: await readWorkloads(),
    objects: (await readAll()).map((live, index) => {
      assert(live !== undefined && live.metadata.deletionTimestamp === undefined, all[index]?.object.kind);
      const { metadata, ...content } = desiredStateOf(live) as KubernetesObject;
      const uid = all[index]?.fate === 'HoldsState' ? live.metadata.uid : undefined;
      const subnet = (live as { status?: { ipv4Address?: string } }).status?.ipv4Address;
      return { name: live.metadata.name, labels: metadata.labels, uid, subnet, ...content };
    }),
  });

  /** Each probe is refused by one limit alone. */
  async function expectLimits(): Promise<void> {
    const probes = [
      [{ resources: { memory: '1Gi' } }, /exceeded quota/],
      [{ resources: { memory: '4Gi' } }, /maximum memory|LimitRange/],
      [{ placement: { member: 'n1' } }, /Restriction/i],
    ] as const;
    for (const [spec, refusal] of probes) {
      const probe = buildObject(
        'Instance',
        'probe',
        { image: 'busybox', profiles: ['base'], ...spec },
        { namespace: siteNamespace },
      );
      const options = { fieldManager: 'test', isForced: false, isDryRun: true };
      await assert.rejects(
        tenant.apply(ours.instances, probe, options, neverAborted),
        refusal,
        String(refusal),
      );
    }
    const guards = all.filter(({ object: { kind } }) =>
      ['DisruptionBudget', 'FenceDevice', 'NetworkACL'].includes(kind),
    );
    for (const one of guards) assert(await site.get(one.object), nameOf(one));
  }

  /** Returns the fate of each removed object, as `Fate` names it. */
  async function removeAndRevert(removed: readonly SiteObject[]): Promise<readonly string[]> {
    const before = await readState();
    const said = await repository.push(Object.fromEntries(removed.map((one) => [fileOf(one), undefined])));
    await expectLimits();
    const { held } = await repository.read();
    assert.match(held ? await repository.change({ approvedCommit: held.commit }) : said, /^Applied/);
    assert.doesNotMatch(held?.summary ?? '', /erase|blocked|stop/);
    const fates = await eventually('the end of the pruning', 20_000, async () => {
      const { leftOver = [], leftOverReasons = [] } = await repository.read();
      assert.deepEqual(
        leftOver,
        leftOverReasons.map(({ object }) => object),
      );
      return Promise.all(
        removed.map(async (one) => {
          const live = await site.get(one.object);
          const reason = leftOverReasons.find(({ object }) => object === nameOf(one))?.reason;
          assert.deepEqual(
            [live === undefined, live?.metadata.deletionTimestamp],
            [!reason, undefined],
            nameOf(one),
          );
          assert.notEqual(reason, 'Waiting');
          return reason ?? (held ? 'pruned after approval' : 'pruned');
        }),
      );
    });
    assert.deepEqual(await readWorkloads(), before.workloads);
    assert.match(await add(removed), /^Applied/);
    assert.equal((await repository.read()).leftOver, undefined);
    await eventually('the former state', 20_000, async () => assert.deepEqual(await readState(), before));
    return fates;
  }

  before(async () => {
    ({ site, repository, all } = await startWholeSite(opened));
    await repository.change({ hold: 'DataLoss' });
    // A binding that is not in Git, as a tenant creates it for a pipeline.
    await site.api.create(
      roleBindings,
      {
        apiVersion: roleBindings.apiVersion,
        kind: roleBindings.kind,
        metadata: { name: 'pipeline', namespace: siteNamespace },
        roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'edit' },
        subjects: [{ kind: 'User', name: 'pipeline' }],
      },
      neverAborted,
    );
    tenant = opened.use(
      createClusterApi({
        ...readKubeconfig(site.kubeconfig),
        extraHeaders: { 'Impersonate-User': 'pipeline' },
      }),
    );
  });
  after(() => opened.disposeAsync());

  it('names as unhealthy, among objects of every kind, only those that this cluster cannot carry out', async () => {
    const want = [
      'BackupRestore again',
      'CephCluster ceph',
      'CephDisk n9-sdb',
      'ClusterLink rome',
      'FenceDevice n9',
      'GitRepository shop/apps',
      'Member n9',
      'NetworkZone example.org',
      'Operation shop/restart',
      'Transfer shop/copy',
    ];
    await eventually('the health', 30_000, async () => {
      const { unhealthy = [] } = await repository.read();
      // Whether the zone's server can start depends on the machine.
      const listed = unhealthy.filter(({ message }) => !message.startsWith('spec.zonePort'));
      assert.deepEqual(listed.map(({ object }) => object).toSorted(), want);
    });
  });

  it('has a rule and a case for every kind', () => {
    for (const type of storedKinds) {
      const rule = findRemovalRule(type) ?? assert.fail(`${type.kind} does not declare what it holds`);
      assert.equal(rule.holds === 'limit', type.kind in limitFinders, type.kind);
      assert.equal(
        listOfKinds([type.kind]).length > 0,
        !undeclarableKinds.includes(type.kind),
        `site-manifests.ts: ${type.kind}`,
      );
    }
  });

  // The kinds whose objects all stay share one commit, because none of them can affect the fate of another.
  const declarable = storedKinds.filter(({ kind }) => !undeclarableKinds.includes(kind));
  const groups = Map.groupBy(declarable, (type) =>
    ['data', 'request'].includes(findRemovalRule(type)?.holds ?? '') ? 'data' : type.kind,
  );
  for (const kinds of groups.values().map((types) => types.map(({ kind }) => kind)))
    it(`for the kind ${kinds.join(', ')}`, async () => {
      const removed = listOfKinds(kinds);
      assert.deepEqual(
        await removeAndRevert(removed),
        removed.map(({ fate }) => fate),
      );
    });

  it('for the whole site, whose limits stay without an approval', async () => {
    const fates = await removeAndRevert(all);
    assert(!fates.includes('pruned after approval'));
    assert.equal(fates[all.findIndex(({ object }) => object.kind === 'ResourceQuota')], 'Limit');
  });

  for (const seed of seeds)
    it(`for the random subset ${seed}`, async () => {
      const random = createRandom(seed);
      await removeAndRevert(all.filter(() => random.next() < seed / (seeds.length + 1)));
    });

  // test/slow/generations.test.ts makes every edit.
  it('leaves every kind following its generation', async () => {
    await repository.change({ suspend: true });
    for (const { object } of all) await checkGenerations(site, object, 1);
  });
});
