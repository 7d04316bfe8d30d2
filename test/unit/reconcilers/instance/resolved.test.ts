import assert from 'node:assert/strict';
import type { Image } from '../../../../src/api/generated/image.ts';
import type { Instance, InstanceDevice, InstanceSpec } from '../../../../src/api/generated/instance.ts';
import type { Network } from '../../../../src/api/generated/network.ts';
import type { Profile } from '../../../../src/api/generated/profile.ts';
import type { StoragePool } from '../../../../src/api/generated/storage-pool.ts';
import type { KubernetesObject } from '../../../../src/api/meta.ts';
import {
  resolveReferencesStep,
  type ReferenceLookup,
} from '../../../../src/reconcilers/instance/resolved.ts';
import {
  buildCondition,
  buildImage,
  buildInstance,
  buildMember,
  buildNetwork,
  buildPool,
  buildProfile,
  runStep,
} from '../../../support/build-objects.ts';
import { findHostAccess } from '../../../../src/api/instance/host-access.ts';

const root: InstanceDevice = { type: 'disk', disk: { path: '/', pool: 'local' } };
const nic: InstanceDevice = { type: 'nic', nic: { network: 'lan' } };
const deletionTimestamp = '2026-01-01T00:00:00Z';
const busybox = buildImage('busybox', { status: { members: [{ name: 'a', state: 'Ready' }] } });
const nowhere = buildImage('busybox');
const defaultProfile = buildProfile('default', { spec: { devices: { root, eth0: nic } } });

function lookup<T extends KubernetesObject>(...objects: readonly T[]): ReferenceLookup<T> {
  return {
    get: (name) => objects.find(({ metadata }) => metadata.name === name),
    listNames: () => objects.map(({ metadata }) => metadata.name),
  };
}

interface Case {
  readonly name: string;
  readonly spec?: Partial<InstanceSpec>;
  readonly status?: Instance['status'];
  readonly image?: Image;
  readonly profiles?: readonly Profile[];
  readonly networks?: readonly Network[];
  readonly pools?: readonly StoragePool[];
  readonly members?: readonly KubernetesObject[];
  /** Undefined when everything is there. */
  readonly want?: string;
}

describe('reconcilers/instance/resolved', () => {
  const cases: readonly Case[] = [
    { name: 'settles when everything is there' },
    {
      name: 'names the profiles that there are',
      spec: { profiles: ['default', 'web'] },
      want: 'ProfileNotFound: profile "web" does not exist; available: default',
    },
    { name: 'needs no profile for an empty list', spec: { profiles: [], devices: { root } }, profiles: [] },
    {
      name: 'does not build on a profile that is being deleted',
      profiles: [buildProfile('default', { deletionTimestamp })],
      want: 'ProfileDeleting: profile "default" is being deleted',
    },
    {
      name: 'names an image that does not exist',
      spec: { image: 'nope' },
      want: 'ImageNotFound: image "nope" does not exist; available: busybox',
    },
    {
      name: 'refuses an image of another type',
      image: buildImage('busybox', { spec: { type: 'virtual-machine' } }),
      want: 'ImageTypeMismatch: image "busybox" is for a virtual-machine, but the instance is a container',
    },
    {
      name: 'waits for an image that nobody has',
      image: nowhere,
      want: 'ImageNotReady: image "busybox" is not ready: it has not been imported yet',
    },
    {
      name: 'passes on why the image is not there',
      image: buildImage('busybox', {
        status: {
          conditions: [
            buildCondition('InUse', { status: 'False', message: 'nothing refers to it' }),
            buildCondition('Imported', { status: 'False', message: 'no such file' }),
          ],
        },
      }),
      want: 'ImageNotReady: image "busybox" is not ready: no such file',
    },
    { name: 'needs no copy of the image once it is placed', status: { member: 'a' }, image: nowhere },
    {
      name: 'names config keys that nobody would act on',
      spec: { config: { 'limits.cpu': '2', 'user.note': 'x', 'raw.qemu': 'x' } },
      want:
        'ConfigNotServed: the config key "limits.cpu" is not supported; use the field spec.resources.cpus or ' +
        'spec.resources.cpuSet; the config key "raw.qemu" is not supported by this release; keys ' +
        'begin with "environment." or "user."',
    },
    {
      name: 'names config keys of its profiles as well',
      profiles: [buildProfile('default', { spec: { devices: { root }, config: { 'environment.1A': 'x' } } })],
      want:
        'ConfigNotServed: the config key "environment.1A" is not a valid environment variable name: use ' +
        'letters, digits, underscores, dots and dashes, and begin with a letter or an underscore',
    },
    {
      name: 'refuses two root disks',
      spec: { devices: { other: root } },
      want: 'PathTaken: the disks root and other both have the path "/": remove one, or give both one name so that the later replaces the earlier',
    },
    {
      name: 'needs a root disk',
      profiles: [buildProfile('default')],
      want: 'NoRootDisk: no disk has the path "/": add one to the instance or to one of its profiles',
    },
    {
      name: 'has no root disk when the instance masks that of its profile',
      spec: { devices: { root: { type: 'none' } } },
      want: 'NoRootDisk: no disk has the path "/": add one to the instance or to one of its profiles',
    },
    {
      name: 'needs a pool for the root disk',
      spec: { devices: { root: { type: 'disk', disk: { path: '/' } } } },
      want: 'NoRootDisk: the disk with the path "/" has no storage pool',
    },
    {
      name: 'names a pool that does not exist',
      pools: [],
      want: 'StoragePoolNotFound: storage pool "local" does not exist; there is none',
    },
    {
      name: 'places no root disk on CephFS',
      pools: [buildPool('local', { spec: { driver: 'cephfs' } })],
      want: 'NotServed: pool local is on CephFS and cannot hold root disks; use a pool with the driver ceph',
    },
    {
      name: 'does not use a pool that is being deleted',
      pools: [buildPool('local', { deletionTimestamp })],
      want: 'StoragePoolDeleting: storage pool "local" is being deleted',
    },
    {
      name: 'goes on with all that is being deleted and that it was made with',
      status: { member: 'a', imageDigest: 'sha256:1' },
      spec: { placement: { member: 'a' } },
      image: buildImage('busybox', { deletionTimestamp }),
      profiles: [buildProfile('default', { spec: defaultProfile.spec, deletionTimestamp })],
      pools: [buildPool('local', { deletionTimestamp })],
      networks: [buildNetwork('lan', { deletionTimestamp })],
      members: [buildMember('a', { deletionTimestamp })],
    },
    {
      name: 'names a network that does not exist',
      spec: { devices: { eth0: { type: 'nic', nic: { network: 'wan' } } } },
      want: 'NetworkNotFound: network "wan" does not exist; available: lan',
    },
    {
      name: 'needs no network that only a masked device of a profile has',
      spec: { devices: { eth0: { type: 'none' } } },
      profiles: [
        buildProfile('default', {
          spec: { devices: { root, eth0: { type: 'nic', nic: { network: 'wan' } } } },
        }),
      ],
    },
    {
      name: 'names a member that does not exist',
      spec: { placement: { member: 'z' } },
      want: 'MemberNotFound: member "z" does not exist; available: a',
    },
    {
      name: 'names a cluster group that does not exist',
      spec: { placement: { clusterGroup: 'gpu' } },
      want: 'ClusterGroupNotFound: cluster group "gpu" does not exist; there is none',
    },
    {
      name: 'has a schedule that nobody understands',
      spec: { snapshots: { schedule: '@often' } },
      want:
        'ScheduleNotUnderstood: spec.snapshots.schedule: "@often" is not a schedule: use @hourly, ' +
        '@daily, @midnight, @weekly, @monthly, @annually or @yearly, five cron fields, or for an instance @startup',
    },
    {
      name: 'begins with a snapshot that does not exist',
      spec: { from: { kind: 'Snapshot', name: 'old.a' } },
      want: 'SnapshotNotFound: snapshot "old.a" does not exist; there is none',
    },
    {
      name: 'has a card that names an ACL that does not exist',
      spec: { devices: { eth0: { type: 'nic', nic: { network: 'lan', acls: ['web'] } } } },
      want: 'NetworkACLNotFound: NIC eth0 drops all traffic: network ACL "web" does not exist; there is none',
    },
    {
      name: 'has a card that names no ACL',
      spec: { devices: { eth0: { type: 'nic', nic: { network: 'lan', acls: [] } } } },
    },
    {
      name: 'wants ACLs where nothing filters',
      spec: { devices: { eth0: { type: 'nic', nic: { network: 'lan', acls: ['web'] } } } },
      networks: [buildNetwork('lan', { spec: { type: 'macvlan' } })],
      want: 'NotServed: NIC eth0 has acls, which work only on a Network of type bridge or ovn',
    },
    {
      name: 'names a placement group that does not exist',
      spec: { placement: { placementGroup: 'web' } },
      want: 'PlacementGroupNotFound: placement group "web" does not exist; there is none',
    },
  ];
  for (const { name, spec = {}, status = {}, image, profiles = [defaultProfile], want, ...given } of cases) {
    it(name, async () => {
      const draft = buildInstance('web', { spec, status: { ...status } });
      const outcome = await runStep(resolveReferencesStep, draft, {
        images: lookup(image ?? busybox),
        profiles: lookup(...profiles),
        pools: lookup(...(given.pools ?? [buildPool('local')])),
        networks: lookup(...(given.networks ?? [buildNetwork('lan')])),
        members: lookup(...(given.members ?? [buildMember('a')])),
        clusterGroups: lookup(),
        assigneesOf: () => [],
        claimantsOf: () => [],
        isDefaultOfAnother: () => false,
        hostAccess: {
          ...findHostAccess(undefined, { name: '' }),
          paths: [],
          nodes: [],
          datasets: [],
          addresses: [],
          gpus: [],
          pci: [],
          usb: [],
          tpm: false,
          hugePages: false,
          nesting: false,
          privileged: false,
        },
        placementGroups: lookup(),
        acls: lookup(),
        snapshots: lookup(),
        volumes: lookup(),
      });
      assert.equal(outcome, want === undefined ? 'settled' : `blocked: ${want}`);
      assert.deepEqual([draft.status.state, draft.status.type], ['Pending', 'container']);
    });
  }
});
