import assert from 'node:assert/strict';
import type { Instance, InstanceDevice, InstanceSpec } from '../../../src/api/generated/instance.ts';
import type { StoragePool } from '../../../src/api/generated/storage-pool.ts';
import type { TrashItem } from '../../../src/api/generated/trash-item.ts';
import { buildIdentityAnnotation } from '../../../src/api/identity.ts';
import { nicHwaddr } from '../../../src/api/instance/device-names.ts';
import type { KubernetesObject, ObjectMeta } from '../../../src/api/meta.ts';
import { checkSpace } from '../../../src/restore/plan/check-space.ts';
import { planRestore } from '../../../src/restore/plan/plan-restore.ts';
import type { Item } from '../../../src/restore/sources/read-contents.ts';
import type {
  RestorePlanFacts,
  RestorePlan,
  RestoreRequest,
} from '../../../src/restore/plan/restore-plan.ts';
import {
  buildImage,
  buildInstance,
  buildMember,
  buildPool,
  buildProfile,
  buildVolume,
  buildTrashItem,
} from '../../support/build-objects.ts';

const gibibyte = 1024 ** 3;
const apiVersion = 'muster.dev/v1alpha1';
const plain = (kind: string, name: string, namespace?: string): KubernetesObject => ({
  apiVersion,
  kind,
  metadata: { name, ...(namespace !== undefined && { namespace }) },
});
const root: InstanceDevice = { type: 'disk', disk: { path: '/', pool: 'local' } };
const data: InstanceDevice = { type: 'disk', disk: { path: '/data', volume: 'data' } };
const eth0: InstanceDevice = { type: 'nic', nic: { network: 'lan' } };
const reserved: InstanceDevice = { type: 'nic', nic: { network: 'lan', ipv4Address: '10.0.0.5' } };
const port: InstanceDevice = {
  type: 'proxy',
  proxy: { listen: 'tcp:0.0.0.0:80', connect: 'tcp:127.0.0.1:80' },
};
const profile = buildProfile('default', { spec: { devices: { root, eth0 } } });
const image = { ...buildImage('busybox'), status: { digest: 'sha256:1' } };
const volume = buildVolume('data');

function instance(name: string, spec: InstanceSpec = {}, metadata: Partial<ObjectMeta> = {}): Instance {
  const built = buildInstance(name, { spec: { devices: { data }, ...spec } });
  const status = { member: 'a', imageDigest: 'sha256:1' };
  return { ...built, metadata: { ...built.metadata, uid: `uid-${name}`, ...metadata }, status };
}

function pool(name: string, freeGibibytes: number): StoragePool {
  const members = ['a', 'b'].map(
    (one) => ({ name: one, state: 'Created', totalBytes: freeGibibytes * gibibyte, usedBytes: 0 }) as const,
  );
  return buildPool(name, { status: { members } });
}

interface Case extends Partial<RestoreRequest> {
  /** The instance in the backup. */
  readonly web?: Instance;
  readonly backedUp?: readonly KubernetesObject[];
  readonly withoutContent?: string;
  readonly present?: readonly KubernetesObject[];
  readonly base?: readonly KubernetesObject[];
}

function buildFacts({
  web = instance('web'),
  backedUp = [],
  withoutContent,
  present = [],
  base,
  ...request
}: Case): RestorePlanFacts {
  const namespace = request.to?.namespace ?? 'default';
  const objects = [web, volume, image, profile, ...backedUp];
  const items = objects
    .filter(
      ({ kind, metadata }) =>
        ['Image', 'Instance', 'StorageVolume'].includes(kind) && metadata.name !== withoutContent,
    )
    .map(
      ({ kind, metadata: { name, uid } }) =>
        ({ kind, name, uid, digest: `sha256:${'ab'.repeat(32)}`, sizeBytes: gibibyte }) as Item,
    );
  return {
    request: { of: { kind: 'Instance', namespace: 'default', name: 'web' }, ...request },
    contents: { items, objects },
    namespace,
    present: [
      ...(base ?? [plain('Namespace', namespace), plain('Network', 'lan'), profile, image]),
      ...present,
    ],
    instances: present.filter((one): one is Instance => one.kind === 'Instance'),
    members: ['a', 'b'].map((name) => buildMember(name, { status: { state: 'Online' } })),
    pools: [pool('local', 100), pool('small', 1.5)],
    featureLevel: 5,
  };
}

const plan = (one: Case): RestorePlan => planRestore(buildFacts(one));
const specOf = (one: Case): InstanceSpec => plan(one).instances[0]?.object.spec ?? assert.fail();

function summarize({ first, images, volumes, instances, last }: RestorePlan): string {
  const name = ({ kind, metadata }: KubernetesObject): string => `${kind}/${metadata.name}`;
  const disks = [...volumes, ...instances].map(
    ({ object, existing, pool: where, member = 'any' }) =>
      `${existing ? 'over ' : ''}${name(object)} ${where}@${member}`,
  );
  return [...first.map(name), ...images.map(({ object }) => name(object)), ...disks, ...last.map(name)].join(
    ', ',
  );
}

const whole = { kind: 'Namespace', namespace: 'default' } as const;
const ofVolume = { kind: 'StorageVolume', namespace: 'default', name: 'data' } as const;
const web = instance('web');
const other = instance('other');

describe('planRestore: the scope of a namespace', () => {
  const shop = instance('shop', {}, { annotations: buildIdentityAnnotation('shop', web.metadata) });

  it('creates no twin of an instance that was renamed since, and requires its disk', () => {
    const { instances, leftAlone } = plan({ of: whole, present: [shop, volume] });
    assert.deepEqual([instances, leftAlone?.map(({ name }) => name)], [[], ['shop', 'data']]);
  });

  it('overwrites the renamed instance, and not a later one of its name', () => {
    const later = instance('web', { devices: {} }, { uid: 'later' });
    const planned = plan({ of: whole, overwrite: true, present: [later, shop, volume] });
    assert.match(summarize(planned), /^over StorageVolume\/data \S+, over Instance\/shop \S+$/);
  });

  it('lists an instance that the backup has failed to save, but not one that it does not select', () => {
    const facts = buildFacts({ of: whole, withoutContent: 'web' });
    const list = (missing: string[]) =>
      planRestore({ ...facts, contents: { ...facts.contents, missing } }).missing;
    assert.deepEqual(
      [list(['uid-web']), list([])],
      [['instance web is not restored: the backup lacks its disk'], []],
    );
  });
});

describe('planRestore', () => {
  const plans: readonly (readonly [string, Case, string])[] = [
    ['a deleted instance with its volume', {}, 'StorageVolume/data local@a, Instance/web local@a'],
    [
      'a copy of a volume that still exists',
      { present: [volume] },
      'StorageVolume/web-data local@a, Instance/web local@a',
    ],
    [
      'the next free name for that copy',
      { present: [volume, buildVolume('web-data')] },
      'StorageVolume/web-data-2 local@a, Instance/web local@a',
    ],
    [
      'the instance beside a kept volume',
      { present: [buildVolume('data', { member: 'b' })], keepVolumes: true },
      'Instance/web local@b',
    ],
    [
      'another member and pool',
      { to: { member: 'b', pool: 'small' } },
      'StorageVolume/data small@b, Instance/web small@b',
    ],
    [
      'an overwrite',
      { present: [web, volume], overwrite: true },
      'over StorageVolume/data local@a, over Instance/web local@a',
    ],
    [
      "no overwrite of the original's volume under a new name",
      { present: [web, volume], overwrite: true, to: { name: 'new' } },
      'StorageVolume/new-data local@a, Instance/new local@a',
    ],
    [
      'a volume alone',
      { of: ofVolume, web: plain('Secret', 'x') as Instance, to: { name: 'old' } },
      'StorageVolume/old local@a',
    ],
    [
      'a missing image',
      { base: [plain('Namespace', 'default'), plain('Network', 'lan'), profile] },
      'Image/busybox, StorageVolume/data local@a, Instance/web local@a',
    ],
    [
      'the disk as the image of a copy that has none',
      { web: instance('web', { image: undefined, devices: {} }) },
      'Image/web-abababab, Instance/web local@any',
    ],
    [
      'a deleted namespace, with only the networks that it uses',
      {
        of: whole,
        base: [],
        backedUp: [
          ...[plain('Namespace', 'default'), plain('Network', 'lan'), plain('Network', 'unused')],
          ...['InstanceSet', 'Secret', 'ResourceQuota'].map((kind) => plain(kind, 'x', 'default')),
        ],
      },
      'Namespace/default, Network/lan, Secret/x, Profile/default, Image/busybox, StorageVolume/data local@a, Instance/web local@a, InstanceSet/x, ResourceQuota/x',
    ],
    [
      'nothing that a namespace still has',
      {
        of: whole,
        backedUp: [plain('Secret', 'x', 'default')],
        present: [web, volume, plain('Secret', 'x', 'default')],
      },
      '',
    ],
  ];
  for (const [name, one, expected] of plans)
    it(`plans ${name}`, () => assert.equal(summarize(plan(one)), expected));

  const refusals: readonly (readonly [Case, RegExp])[] = [
    [{ present: [web] }, /instance web already exists; pass --as NEW or --overwrite/],
    [{ base: [] }, /namespace default does not exist/],
    [
      { web: instance('web', { profiles: ['default', 'gone'], envFrom: [{ secretRef: { name: 'key' } }] }) },
      /lacks: Profile gone, Secret key;/,
    ],
    [{ base: [plain('Namespace', 'default'), profile] }, /lacks: Network lan;/],
    [{ to: { member: 'c' } }, /member c does not exist or is not online/],
    [{ to: { pool: 'none' } }, /needs pool none, which does not exist/],
    [{ withoutContent: 'data' }, /lacks the content of volume data/],
    [{ present: [web, other, volume], overwrite: true }, /instance other also uses it/],
    [{ present: [web, volume], overwrite: true, to: { member: 'b' } }, /is overwritten where it is/],
    [{ present: [instance('web', { ephemeral: true })], overwrite: true }, /it is ephemeral/],
    [{ present: [instance('web', { type: 'virtual-machine' })], overwrite: true }, /it is a virtual-machine/],
    [
      { present: [instance('web', { security: { privileged: true } })], overwrite: true },
      /only one of the two is privileged/,
    ],
    [
      {
        present: [web, { ...volume, status: { ...volume.status, member: 'removed' } } as typeof volume],
        overwrite: true,
      },
      /its content is lost; run "muster backup restore" without a selection/,
    ],
    [{ isolated: true, overwrite: false, keepVolumes: true }, /an isolated restore cannot/],
    [
      { of: { kind: 'StorageVolume', namespace: whole.namespace, name: 'data' }, isolated: true },
      /--isolated do not apply/,
    ],
    [{ of: whole, to: { name: 'new' } }, /--target-project, not --as/],
    [{ of: whole, to: { namespace: 'muster-system' } }, /only with the whole cluster/],
  ];
  for (const [one, message] of refusals)
    it(`refuses with ${message.source}`, () => assert.throws(() => plan(one), message));

  const claiming = instance('web', { devices: { data, eth0: reserved, port }, dnsAliases: ['shop'] });

  it('does not make an overwritten instance ephemeral, or lift its protection', () => {
    const security = { protectedFromDeletion: true };
    const spec = specOf({
      web: instance('web', { ephemeral: true }),
      present: [instance('web', { security })],
      overwrite: true,
    });
    assert.deepEqual([spec.ephemeral, spec.security], [undefined, security]);
  });

  it('gives a deleted instance its addresses and its port back', () => {
    const { metadata, spec } = plan({ web: claiming }).instances[0]?.object ?? assert.fail();
    assert.deepEqual(
      [spec, metadata.annotations?.['muster.dev/hwaddrs']],
      [claiming.spec, JSON.stringify({ eth0: nicHwaddr('uid-web', 'eth0') })],
    );
  });

  it('keeps the MAC addresses through a second restore, and gives them to no copy', () => {
    const first = '{"eth0":"00:16:3e:01:02:03"}';
    const web = instance('web', {}, { annotations: { 'muster.dev/hwaddrs': first } });
    const readKept = (one: Case) =>
      plan(one).instances[0]?.object.metadata.annotations?.['muster.dev/hwaddrs'];
    const renamed = instance('shop', { devices: {} }, { annotations: web.metadata.annotations ?? {} });
    assert.deepEqual(
      [readKept({ web }), readKept({ web, to: { name: 'new' } }), readKept({ web, present: [renamed] })],
      [first, undefined, undefined],
    );
  });

  it('drops the addresses that another instance has reserved since', () => {
    const present = [instance('other', { devices: { eth0: reserved } })];
    assert.deepEqual(specOf({ web: claiming, present }).devices?.['eth0'], eth0);
  });

  it('leaves the addresses, ports and aliases to an original that exists', () => {
    const { devices, dnsAliases } = specOf({
      web: claiming,
      present: [claiming, volume],
      to: { name: 'new' },
    });
    const copied = { type: 'disk', disk: { path: '/data', volume: 'new-data' } };
    assert.deepEqual([devices, dnsAliases], [{ data: copied, eth0, port: { type: 'none' } }, undefined]);
  });

  it('keeps labels, but drops owner references and the markers of managing tools', () => {
    const labels = { app: 'shop', 'muster.dev/instance-set': 'web', 'muster.dev/git-repository': 'main' };
    const ownerReferences = [{ apiVersion, kind: 'InstanceSet', name: 'web', uid: '1', controller: true }];
    assert.deepEqual(
      plan({ web: instance('web', {}, { labels, ownerReferences }) }).instances[0]?.object.metadata,
      {
        name: 'web',
        namespace: 'default',
        labels: { app: 'shop' },
        annotations: {
          'muster.dev/hwaddrs': JSON.stringify({ eth0: nicHwaddr('uid-web', 'eth0') }),
          'muster.dev/identity': 'web/uid-web',
          'muster.dev/restored-from': 'web',
        },
      },
    );
  });

  it('isolates an instance from everything outside, in a namespace without its profile', () => {
    const host: InstanceDevice = { type: 'disk', disk: { path: '/srv', source: '/srv' } };
    const spec: InstanceSpec = {
      devices: { data, port, host, gpu: { type: 'gpu' } },
      running: false,
      placement: { member: 'b' },

      security: { privileged: true, protectedFromDeletion: true },
      raw: { lxc: 'x' },
      readiness: { port: 80 },
    };
    const isolated = specOf({
      web: instance('web', spec),
      isolated: true,
      to: { namespace: 'drill' },
      base: [plain('Namespace', 'drill')],
    });
    assert.deepEqual(JSON.parse(JSON.stringify(isolated)), {
      image: 'busybox',
      profiles: [],
      running: true,
      healing: 'never',
      readiness: { port: 80 },
      boot: {},
      resources: {},
      security: {},
      devices: { root, data },
    });
  });
});

describe('checkSpace', () => {
  const check =
    (one: Case, stagingGibibytes: number, items: TrashItem[] = []) =>
    () =>
      checkSpace(
        buildFacts(one),
        plan(one),
        new Map(['a', 'b'].map((name) => [name, stagingGibibytes * gibibyte])),
        { items, quotas: [] },
      );
  const overwrite = { present: [web, volume], overwrite: true };

  it('accepts new disks that fit, and stages them one at a time', () => assert.doesNotThrow(check({}, 2)));
  it('adds up the disks of a pool', () =>
    assert.throws(check({ to: { pool: 'small' } }, 9), /in pool small on a: 2\S* ?GiB needed/));
  it('takes only the space of the trash items that a set has discarded', () => {
    const [stray, deleted, item] = (['Stray', 'Deleted', 'ReplicaDeleted'] as const).map((reason) => ({
      ...buildTrashItem(reason, { reason, pool: 'small', member: 'a', erasedBy: 'system:controller:a' }),
      status: { usedBytes: 9 * gibibyte },
    }));
    assert(stray && deleted && item);
    assert.deepEqual(check({ to: { pool: 'small' } }, 9, [stray, deleted, item])(), [item]);
    assert.throws(check({ to: { pool: 'small' } }, 9, [stray, deleted]), /not enough space.*trash purge/);
  });
  it('refuses a disk that cannot be staged', () =>
    assert.throws(check({}, 1), /for staging in the data directory on a/));
  for (const [state, online, message] of [
    ['Evacuating', 'True', /the evacuation of member a .* --as/],
    ['Offline', 'False', /member a is offline; .* --as/],
  ] as const)
    it(`says why a member that is ${state} takes no overwrite`, () => {
      const facts = buildFacts(overwrite);
      const status = { id: '1', state, conditions: [{ type: 'Online', status: online }] };
      const members = facts.members.map((member) => ({ ...member, status }) as typeof member);
      assert.throws(() => checkSpace({ ...facts, members }, plan(overwrite), new Map()), message);
    });
  it('stages the disks of an overwrite one at a time', () => assert.doesNotThrow(check(overwrite, 2)));
  it('needs no staging space for disks that are streamed', () =>
    assert.doesNotThrow(() =>
      checkSpace(buildFacts(overwrite), { ...plan(overwrite), isStreamed: true }, new Map()),
    ));
});
