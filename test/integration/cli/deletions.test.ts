import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { findCondition, type ObjectWithConditions } from '../../../src/api/conditions.ts';
import { referenceFields } from '../../../src/api/generated/references.ts';
import { resourceOfKind } from '../../../src/api/references/find-references.ts';
import { isBlocking } from '../../../src/api/references/list-held.ts';
import type { Resource } from '../../../src/api/resource.ts';
import { musterAs, type Muster } from '../../support/clients/muster-as.ts';
import {
  startControllerCluster,
  type ControllerCluster,
} from '../../support/controllers/controller-cluster.ts';
import { waitUntil } from '../../support/wait-until.ts';

const disk = (more: object) => ({ devices: { d: { type: 'disk', disk: { path: '/', ...more } } } });
const byDevice = {
  Network: (network: string) => ({ devices: { n: { type: 'nic', nic: { network } } } }),
  StoragePool: (pool: string) => disk({ pool }),
  StorageVolume: (volume: string) => disk({ path: '/v', volume }),
};

/** By the kind of the user and of its target: the part of the user's spec that names the target. */
const uses: Record<string, Record<string, (name: string) => object>> = {
  Instance: {
    ...byDevice,
    ClusterGroup: (clusterGroup) => ({ placement: { clusterGroup } }),
    Image: (image) => ({ image }),
    PlacementGroup: (placementGroup) => ({ placement: { placementGroup } }),
    Profile: (name) => ({ profiles: [name] }),
  },
  Member: { ClusterGroup: (name) => ({ groups: [name] }) },
  Network: { Network: (uplink) => ({ type: 'ovn', ovn: { uplink } }) },
  Profile: byDevice,
  Restriction: { ClusterGroup: (name) => ({ clusterGroups: [name] }) },
  StorageVolume: { StoragePool: (pool) => ({ pool }) },
};

const specs: Record<string, object> = {
  BackupSchedule: { to: '/var/backups/muster', member: 'a', schedule: '@daily', encryption: 'None' },
  GitRepository: { url: 'https://git.invalid/site.git', serviceAccountName: 'default' },
  Image: { source: { file: 'none.tar.xz', member: 'a' } },
  ImageRemote: { url: 'https://images.invalid', protocol: 'simplestreams' },
  Instance: { image: 'missing' },
  Member: { address: '192.0.2.9:8443' },
  Network: { type: 'bridge' },
  PlacementGroup: { policy: 'spread', rigor: 'strict' },
  Replicator: { cluster: 'other' },
  StoragePool: { driver: 'dir' },
  StorageVolume: { pool: 'missing' },
};

/** The command that deletes an object of each kind. */
const commands: Record<string, string> = {
  BackupSchedule: 'backup delete',
  ClusterGroup: 'cluster group delete',
  ClusterLink: 'cluster link delete',
  GitRepository: 'git remove',
  Image: 'image delete',
  ImageRemote: 'remote remove',
  Network: 'network delete',
  NetworkACL: 'network acl delete',
  Profile: 'profile delete',
  Replicator: 'replicator delete',
  StoragePool: 'storage delete',
  StorageVolume: 'volume delete missing',
};

describe('cli and controllers: one rule for a deletion', function () {
  this.timeout(60_000);
  let cluster: ControllerCluster;
  let directory: string;
  let muster: Muster;

  before(async () => {
    cluster = await startControllerCluster();
    directory = mkdtempSync(join(tmpdir(), 'muster-deletions-'));
    muster = musterAs(directory, cluster.endpoint.server, cluster.endpoint);
  });
  after(async () => {
    await cluster.close();
    rmSync(directory, { recursive: true, force: true });
  });

  function create(kind: string, name: string, spec: object = {}, finalizers?: string[]): Promise<void> {
    const resource = resourceOfKind(kind);
    const metadata = { name, finalizers, ...(resource.namespaced && { namespace: 'default' }) };
    return cluster.create(resource, {
      apiVersion: resource.apiVersion,
      kind,
      metadata,
      spec: { ...specs[kind], ...spec },
    });
  }

  const pairs = Object.entries(referenceFields).flatMap(([kind, fields]) =>
    [...new Set(fields.filter(isBlocking).flatMap(({ kinds }) => kinds))].map(
      (target) => [kind, target] as const,
    ),
  );
  for (const [kind, targetKind] of pairs)
    it(`keeps a ${targetKind} exactly as long as a ${kind} uses it`, async () => {
      const resource: Resource<ObjectWithConditions> = resourceOfKind(targetKind);
      const name = `of-${kind.toLowerCase()}`;
      const user = kind === 'Restriction' ? 'default' : `uses-${targetKind.toLowerCase()}`;
      const readReason = async () =>
        findCondition((await cluster.get(resource, name))?.status, 'InUse')?.reason;
      await create(targetKind, name);
      await create(kind, user, uses[kind]?.[targetKind]?.(name));
      await waitUntil(async () => assert.equal(await readReason(), 'Referenced'));
      // One kind of user is enough for each command, because the unit test asks their check about every field.
      if (targetKind in commands && pairs.findLast((pair) => pair[1] === targetKind)?.[0] === kind) {
        const { code, stderr } = await muster(`${commands[targetKind]} ${name}`);
        assert.equal(code, 2, stderr);
        assert.match(stderr, new RegExp(`(used by|uplink of) .*${user}`));
      }
      await cluster.delete(resource, name);
      await waitUntil(async () => assert.equal(await readReason(), 'DeletionBlocked'));
      await cluster.delete(resourceOfKind(kind), user);
      // No host runs here, so none would release a disk.
      await cluster
        .patch(resourceOfKind(kind), user, { metadata: { finalizers: null } })
        .catch(() => undefined);
      await waitUntil(async () => assert.notEqual(await readReason(), 'DeletionBlocked'));
    });

  it('says what an object that stays is waiting for, and does not call it deleted', async () => {
    for (const kind of Object.keys(commands)) await create(kind, 'held', {}, ['example.com/hold']);
    const said = await Promise.all(Object.values(commands).map((command) => muster(`${command} held`)));
    assert.deepEqual(
      said.map(({ code, stderr }) => [
        code,
        stderr.split('\n').filter((line) => /^(?!Warning|Note)./.test(line)),
      ]),
      Object.keys(commands).map((kind) => [
        0,
        [`The deletion of ${kind} held is pending: it waits for the finalizer example.com/hold`],
      ]),
    );
  });

  it('refuses a new user of an object that is being deleted', async () => {
    await assert.rejects(
      create('Member', 'late', { groups: ['held'] }),
      /ClusterGroup "held" is being deleted/,
    );
  });

  it('says "deleted" once the object is gone', async () => {
    await create('ClusterGroup', 'free');
    assert.equal((await muster('cluster group delete free')).stderr, 'Group free deleted.\n');
    assert.equal(await cluster.get(resourceOfKind('ClusterGroup'), 'free'), undefined);
  });
});
