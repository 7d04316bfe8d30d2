import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { referenceFields } from '../../../src/api/generated/references.ts';
import { musterGroup, type KubernetesObject } from '../../../src/api/meta.ts';
import { isDependency, resourceOfKind } from '../../../src/api/references/find-references.ts';
import { isBlocking } from '../../../src/api/references/list-held.ts';
import { admitNewUser } from '../../../src/apiserver/admission/new-user.ts';
import { viewStore } from '../../../src/apiserver/admission/store-view.ts';
import { prefixOf } from '../../../src/apiserver/registry/storage-key.ts';
import { buildControllerInformers } from '../../../src/controllers/informers.ts';
import { createReferences } from '../../../src/controllers/views/references.ts';
import { keyOfObject } from '../../../src/manifests/object-ref.ts';
import { indexNeeds } from '../../../src/plan/prune/list-needs.ts';
import { findBlockingUsers } from '../../../src/workflows/find-blocking-users.ts';
import { neverAborted } from '../../support/build-objects.ts';
import { InformerCache } from '../../support/controllers/informer-cache.ts';
import { MemoryClusterApi } from '../../support/controllers/memory-cluster-api.ts';
import { buildReferrer, storeObjects } from '../../support/references.ts';

/** Asks each place whether the deletion of the target has to wait for the user. */
async function askAll(user: KubernetesObject, target: KubernetesObject) {
  const resource = resourceOfKind(target.kind);
  const clusterApi = new MemoryClusterApi();
  await clusterApi.create(resourceOfKind(user.kind), user);
  const informers = buildControllerInformers(({ kind }) => {
    const cache = new InformerCache();
    if (kind === user.kind) cache.put(user);
    return cache;
  });
  const needs = indexNeeds(viewStore(storeObjects([user, target]))).get(keyOfObject(target)) ?? [];
  return {
    command: (await findBlockingUsers({ clusterApi, signal: neverAborted }, resource, target)) !== undefined,
    finalizer: createReferences(informers).listUsers(resource, target.metadata).length > 0,
    plan: needs.some((need) => need.isBlocking),
    admission: isRefused(user, target, {
      ...user,
      spec: { ...blankSpec(user), profiles: [], groups: ['x'] },
    }),
  };
}

function blankSpec({ kind }: KubernetesObject): object {
  return kind === 'InstanceSet' ? { template: { spec: {} } } : {};
}

function isRefused(object: KubernetesObject, target: KubernetesObject, stored: object): boolean {
  const resource = resourceOfKind(object.kind);
  const store = storeObjects([{ ...target, metadata: { ...target.metadata, deletionTimestamp: 'now' } }]);
  const kind = { served: { ...resource, group: musterGroup }, prefix: prefixOf(resource) };
  try {
    admitNewUser({ kind, object, stored, place: object.metadata, user: { groups: [] } }, { store });
    return false;
  } catch (error) {
    assert.match(String(error), /is being deleted, and accepts no new users/);
    return true;
  }
}

function buildTarget(kind: string, name: string, namespace = 'shop'): KubernetesObject {
  const { apiVersion, namespaced } = resourceOfKind(kind);
  return { apiVersion, kind, metadata: { name, ...(namespaced && { namespace }) }, spec: specs[kind] ?? {} };
}

/** What the schemas require, and the plan reads. */
const specs: Record<string, object> = {
  Image: { source: {} },
  InstanceSet: { template: { spec: {} } },
  NetworkZone: { peers: [] },
};
const all = (answer: boolean) => ({ command: answer, finalizer: answer, plan: answer, admission: answer });

describe('api: one rule for a deletion', () => {
  for (const [kind, fields] of Object.entries(referenceFields))
    for (const field of fields.filter(isDependency))
      for (const targetKind of field.kinds)
        it(`${kind} ${field.path.join('.')} ${isBlocking(field) ? 'blocks' : 'does not block'} the deletion of its ${targetKind} everywhere`, async () => {
          const built = buildReferrer(kind, field, 'old');
          const user = { ...built, spec: { ...specs[kind], ...built.spec } };
          const target = buildTarget(targetKind, 'old', field.namespace);
          assert.deepEqual(await askAll(user, target), all(isBlocking(field)));
          assert.deepEqual(await askAll(user, buildTarget(targetKind, 'other', field.namespace)), all(false));
          assert.equal(isRefused(user, target, user), false, 'a manifest can be applied again');
        });

  for (const [kind, targetKind] of [
    ['Instance', 'Profile'],
    ['Member', 'ClusterGroup'],
  ])
    it(`counts a ${kind} that names no ${targetKind} as a user of the default one`, async () => {
      assert.deepEqual(
        await askAll(buildTarget(kind, 'user'), buildTarget(targetKind, 'default')),
        all(true),
      );
    });
});

describe('the places that delete an object', () => {
  const root = path.join(import.meta.dirname, '../../../src');
  const listFiles = (pattern: string, text: RegExp): readonly string[] =>
    globSync(pattern, { cwd: root })
      .filter((file) => text.test(readFileSync(path.join(root, file), 'utf8')))
      .toSorted();

  it('has a command use deleteObjects, unless there is a reason', () => {
    const exceptions = {
      'it removes what the command itself has created or replaces': [
        ...['adopt/adopt-images', 'adopt/hand-over-bridge', 'adopt/import-by-export', 'adopt/snapshots'],
        ...['backup/follow-restore', 'cluster/link/create-link', 'cluster/shared/change-cluster'],
        ...['host/host-record', 'host/join-goal', 'image/send-image', 'instance/shared/take-snapshot'],
        ...['backup/schedules', 'instance/transfer', 'stray'],
      ],
      'it revokes a right or a credential, and claims no deletion': [
        ...['auth/auth', 'auth/grants', 'cluster/certificate', 'cluster/tokens'],
      ],
      'it follows the progress itself, until the object is gone': [
        ...['cloud/abandon-lost-storage', 'cloud/disks', 'cluster/remove', 'cluster/remove-compromised'],
        ...['host/vm/machine-source', 'instance/state', 'project', 'trash'],
      ],
    };
    assert.deepEqual(
      listFiles('cli/**/*.ts', /clusterApi\s*\.delete\(/),
      [...Object.values(exceptions).flat(), 'shared/delete-object']
        .map((name) => `cli/${name}.ts`)
        .toSorted(),
    );
  });

  it("has LXD's API check each kind that can be in use", () => {
    const held = Object.values(referenceFields).flatMap((fields) =>
      fields.filter(isBlocking).flatMap(({ kinds }) => kinds),
    );
    const unchecked = [...new Set(held)].filter((kind) => {
      const name = `${kind[0].toLowerCase()}${kind.slice(1)}s`;
      return listFiles('lxd-api/**/*.ts', new RegExp(`requireUnused\\(call, ${name},`)).length === 0;
    });
    // As in LXD, an image can be deleted while it is in use. LXD's API has no routes for placement groups.
    assert.deepEqual(unchecked, ['Image', 'PlacementGroup']);
  });
});
