import assert from 'node:assert/strict';
import path from 'node:path';
import { type ObjectWithConditions, isTrue } from '../../../src/api/conditions.ts';
import * as kinds from '../../../src/api/generated/resources.ts';
import { identityOf } from '../../../src/api/identity.ts';
import { hashTemplate } from '../../../src/api/instance/instance-set.ts';
import type { Resource } from '../../../src/api/resource.ts';
import { neverAborted } from '../../support/build-objects.ts';
import { createClient, type Kubectl, succeed } from '../../support/clients/run-kubectl.ts';
import { tryMuster } from '../../support/clients/run-muster.ts';
import { elapse } from '../../support/elapse.ts';
import { eventually } from '../../support/eventually.ts';
import { SimMembers } from '../../support/members/sim-members.ts';
import { buildObject } from '../../support/plan.ts';

const { instances, instanceSets, profiles } = kinds;

/** Who creates the objects of each kind, besides users. */
const creators = {
  /** An owner, which creates a deleted one again. */
  repaired: ['Image', 'Instance', 'NetworkPort', 'Profile', 'StorageVolume'],
  /** An owner or a request, for one run. A later run has its own. */
  perRun: ['BackupRestore', 'Operation', 'Session', 'Snapshot', 'Transfer', 'TrashItem'],
  /** The cluster, and no user may delete one. */
  fixed: ['Cluster', 'RestorePoint'],
  nobody: [
    ...[
      'BackupSchedule',
      'CephCluster',
      'CephDisk',
      'ClusterGroup',
      'ClusterLink',
      'DisruptionBudget',
      'FenceDevice',
    ],
    ...[
      'GitRepository',
      'Identity',
      'ImageRemote',
      'InstanceSet',
      'MaintenanceReview',
      'Member',
      'Network',
      'NetworkACL',
    ],
    ...[
      'NetworkAddressSet',
      'NetworkForward',
      'NetworkZone',
      'Notifier',
      'PlacementGroup',
      'Replicator',
      'Restriction',
      'StoragePool',
    ],
  ],
};

describe('controllers: the rules that hold for every kind', function () {
  this.timeout(120_000);
  this.bail(true); // each case continues from the previous one
  let members: SimMembers;
  let kubectl: Kubectl;
  let kubeconfig: string;
  const run = (line: string, ...rest: string[]) => succeed(kubectl, [...line.split(' '), ...rest]);
  const apply = (...objects: object[]) =>
    succeed(kubectl, ['apply', '-f', '-'], objects.map((one) => JSON.stringify(one)).join('\n'));
  const untilReady = <T extends ObjectWithConditions>(resource: Resource<T>, name: string) =>
    members.until(resource, name, ({ status }) => isTrue(status, 'Ready'));
  async function muster(line: string, input = '') {
    const { stderr, stdout } = await tryMuster(
      { kubectlEnv: { ...process.env, KUBECONFIG: kubeconfig } },
      line.split(' '),
      { input },
    );
    return stdout + stderr;
  }

  before(async () => {
    members = await SimMembers.start();
    kubeconfig = path.join(members.daemons.dataDir('n1'), 'admin.kubeconfig');
    kubectl = createClient('kubectl', members.daemons.root, ['--kubeconfig', kubeconfig]);
    await members.patch(kinds.clusters, 'cluster', { spec: { trash: { retentionHours: 1 } } });
    const annotations = { 'muster.dev/shares-images': 'true', 'muster.dev/shares-profiles': 'true' };
    const devices = {
      data: { type: 'disk', disk: { volume: 'data', path: '/srv' } },
      eth0: { type: 'nic', nic: { network: 'wide' } },
    };
    await members.create(kinds.networks, 'wide', { type: 'bridge', bridge: { mode: 'external' } });
    await apply(
      { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop', annotations } },
      buildObject('Instance', 'db', { image: 'busybox', placement: { member: 'n1' } }),
      buildObject('InstanceSet', 'web', {
        replicas: 1,
        volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: { pool: 'local' } }],
        template: {
          spec: { image: 'busybox', devices, boot: { after: ['db'] }, placement: { member: 'n1' } },
        },
      }),
    );
    await untilReady(instanceSets, 'web');
  });
  after(() => members.daemons[Symbol.asyncDispose]());

  it('lists the creator of every kind', () =>
    assert.deepEqual(
      new Set(Object.values(creators).flat()),
      new Set(Object.values(kinds).map(({ kind }) => kind)),
    ));

  for (const resource of Object.values(kinds).filter(({ kind }) => creators.repaired.includes(kind)))
    it(`creates an owned ${resource.kind} again after its deletion`, async () => {
      const { metadata } = await eventually('an owned one', 30_000, async () => {
        const { items } = await members.api.list(resource, {}, neverAborted);
        const marks = /ownerReferences|muster.dev\/(copy-of|instance-set)/;
        return items.find((one) => marks.test(JSON.stringify(one.metadata))) ?? assert.fail('there is none');
      });
      await members.api.delete(resource, metadata, {}, neverAborted);
      // A volume goes only after its user.
      if (resource === kinds.storageVolumes) await members.remove(instances, 'web-0');
      await eventually('its successor', 30_000, async () =>
        assert.notEqual((await members.api.get(resource, metadata, neverAborted)).metadata.uid, metadata.uid),
      );
      await untilReady(instances, 'web-0');
    });

  it('updates set templates without a rollout on an instance rename, and ties trash items to the new name', async () => {
    await muster('rebuild db --force');
    const [first, replica] = await Promise.all(['db', 'web-0'].map((name) => untilReady(instances, name)));
    assert.match(await muster('rename db main'), /renamed to main/);
    assert.equal(identityOf((await untilReady(instances, 'main')).metadata), first.metadata.uid);
    const set = await members.until(
      instanceSets,
      'web',
      ({ metadata, status }) => status.observedGeneration === metadata.generation,
    );
    assert.deepEqual(
      [set.spec.template.spec['boot'], set.status.rollout, set.status.revisions.length],
      [{ after: ['main'] }, undefined, 1],
    );
    // Creation times are in whole seconds.
    await elapse(1_000, 'expiry');
    await members.create(instances, 'db', { image: 'busybox', placement: { member: 'n1' } });
    assert.match(await muster('trash restore --instance db --overwrite'), /has no disk of/);
    assert.match(await muster('trash restore --instance main --overwrite'), /main.* restored/);
    const { metadata, spec } = await untilReady(instances, 'web-0');
    assert.deepEqual([metadata.uid, spec.boot.after], [replica.metadata.uid, ['main']]);
  });

  it("keeps a set's template hash after a rename, unless a write references the old instance name again", async () => {
    const patch = async (change: object) => hashTemplate(await members.patch(instanceSets, 'web', change));
    const { status } = await untilReady(instanceSets, 'web');
    assert.equal(await patch({ metadata: { annotations: null } }), status.stableHash);
    assert.notEqual(
      await patch({ spec: { template: { spec: { boot: { after: ['db'] } } } } }),
      status.stableHash,
    );
  });

  it('names in every preview what keeps an instance from starting', async () => {
    await run('create secret generic gone --from-literal=word=any');
    await members.patch(kinds.clusters, 'cluster', { spec: { healingThresholdSeconds: 600 } });
    const cases: Record<string, [object, RegExp]> = {
      secret: [{ envFrom: [{ secretRef: { name: 'gone' } }] }, /Secret "gone"/],
      typo: [{ boot: { after: ['dbb'] } }, /after dbb/],
      locked: [{ security: { protectedFromStart: true } }, /protectedFromStart/],
    };
    for (const [name, [spec]] of Object.entries(cases)) {
      await members.create(instances, name, {
        image: 'busybox',
        healing: 'recreate',
        placement: { member: 'n2' },
      });
      await untilReady(instances, name);
      await members.patch(instances, name, { spec: { ...spec, placement: null } });
    }
    assert.match(
      (await kubectl.run(['delete', 'secret', 'gone'])).stderr,
      /Secret gone is used by Instance secret/,
    );
    const moves = Object.keys(cases).map((name) =>
      JSON.stringify(buildObject('Instance', name, { placement: { member: 'n3' } })),
    );
    for (const preview of ['cluster evacuate n2 --dry-run', 'explain loss n2', 'plan -f -'])
      await eventually(preview, 40_000, async () => {
        const text = await muster(preview, moves.join('\n---\n'));
        for (const [, cause] of Object.values(cases)) assert.match(text, cause);
      });
  });

  it("marks a tenant's profile that asks for host access, until an administrator accepts it", async () => {
    await run('create rolebinding tenant --clusterrole=muster:operator --user=tenant');
    await members.create(profiles, 'app', {});
    const readMark = async (user: string, patch: object) => {
      await run(`patch profile app --type=merge --as=${user} -p`, JSON.stringify(patch));
      return (await members.until(profiles, 'app', () => true)).metadata.annotations?.[
        'muster.dev/unaccepted'
      ];
    };
    const unmarked = { metadata: { annotations: null } };
    assert.equal(await readMark('tenant', { spec: { description: 'harmless' } }), undefined);
    assert.equal(await readMark('tenant', { spec: { security: { nesting: true } } }), 'true');
    assert.equal(await readMark('tenant', unmarked), 'true');
    const { metadata } = await members.create(profiles, 'copy', { security: { nesting: true } });
    assert.equal(metadata.annotations['muster.dev/unaccepted'], 'true');
    assert.equal(await readMark('', unmarked), undefined);
  });
});
