import assert from 'node:assert/strict';

import { roleBindings } from '../../../src/api/builtin.ts';
import { isTrue } from '../../../src/api/conditions.ts';
import * as ours from '../../../src/api/generated/resources.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import { builtInKinds } from '../../../src/apiserver/schema/builtin/built-in-kinds.ts';
import { readKubeconfig } from '../../../src/membership/client/read-kubeconfig.ts';
import type { ClusterApi } from '../../../src/runtime/cluster-api.ts';
import { desiredStateOf } from '../../../src/runtime/commit.ts';
import { createClusterApi } from '../../../src/runtime/create-cluster-api.ts';
import { neverAborted } from '../build-objects.ts';
import { eventually } from '../eventually.ts';
import type { GitSite, SiteRepository } from '../members/git-site.ts';
import { buildObject } from '../plan.ts';
import { siteNamespace, type SiteObject } from './site-manifests.ts';
import { fileOf, nameOf, startWholeSite } from './start-whole-site.ts';

export const storedKinds = [
  ...Object.values(ours),
  ...builtInKinds
    .filter(({ isAbsent, storedAs, view }) => (isAbsent ?? storedAs ?? view) === undefined)
    .map(({ group, kind, version }) => ({
      kind,
      apiVersion: group === '' ? version : `${group}/${version}`,
    })),
];

/** Starts a site that has objects of every kind in Git, for cases that remove some of them and revert that. */
export function useReverts() {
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

  return { scene: () => ({ site, repository, all }), listOfKinds, removeAndRevert };
}
