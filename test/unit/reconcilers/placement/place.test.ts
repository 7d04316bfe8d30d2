import assert from 'node:assert/strict';
import type { ClusterPlacement } from '../../../../src/api/generated/cluster.ts';
import type { Instance, InstancePlacement, InstanceSpec } from '../../../../src/api/generated/instance.ts';
import type { Member } from '../../../../src/api/generated/member.ts';
import type { PlacementGroup } from '../../../../src/api/generated/placement-group.ts';
import { hostnameLabel, zoneLabel } from '../../../../src/api/label-selector.ts';
import type { PlacementRequest } from '../../../../src/reconcilers/placement/place.ts';
import { buildImage, buildInstance, type Differences } from '../../../support/build-objects.ts';
import { buildGroup, buildHost, createPlacementWorld } from '../../../support/controllers/placement-world.ts';

/** Members a and b are in failure domain x, c in y. Every instance has the label app=web, and the same spec, unless `others` differs. */
interface Case {
  readonly a?: Differences<Member>;
  readonly spec?: Partial<InstanceSpec>;
  readonly to?: InstancePlacement;
  /** A letter for each other instance: its member. */
  readonly on?: string;
  readonly others?: Differences<Instance>;
  readonly group?: PlacementGroup['spec'];
  readonly settings?: ClusterPlacement;
  readonly image?: string;
  /** For any reason but `new` it is on a. */
  readonly desired?: PlacementRequest;
}

/** Between whom lots were drawn, and the message. */
function decide({
  a,
  spec,
  to,
  on = '',
  others,
  group,
  settings,
  image,
  desired = { reason: 'new' },
}: Case): readonly [string, string] {
  const world = createPlacementWorld(
    [
      buildHost('a', { ...a, spec: { failureDomain: 'x', ...a?.spec } }),
      buildHost('b', { spec: { failureDomain: 'x' }, status: { virtualMachines: 'tcg' } }),
      buildHost('c', { spec: { failureDomain: 'y' } }),
    ],
    settings,
  );
  world.images.put(buildImage('busybox', { status: { architecture: image } }));
  world.storageVolumes.put({
    apiVersion: '',
    kind: '',
    metadata: { namespace: 'default', name: 'data' },
    spec: { pool: 'local', size: '30Gi' },
    status: { member: 'c' },
  });
  if (group !== undefined) world.placementGroups.put(buildGroup('g', group));
  const alike = {
    labels: { app: 'web' },
    spec: { ...spec, placement: { placementGroup: group && 'g', ...to } },
  };
  for (const [index, member] of on.split('').entries())
    world.instances.put(buildInstance(`i${index}`, { ...alike, ...others, status: { member } }));
  const instance = buildInstance('web', {
    ...alike,
    status: desired.reason === 'new' ? {} : { member: 'a' },
  });
  world.instances.put(instance);
  const place = world.findPlace(instance, desired);
  if (place.kind === 'none') return ['', `${place.reason}: ${place.message}`];
  const equals = place.passedOver?.find(({ reason }) => reason.includes('same score'))?.members ?? [];
  return [[place.member, ...equals].toSorted().join(''), place.message];
}

const offline = { status: { conditions: [] } };
const arm = { status: { architecture: 'aarch64' } };
const equipped = {
  status: { hardware: (['gpu', 'usb'] as const).map((type) => ({ type, vendorId: '10de' })) },
};
const withKvm = { status: { virtualMachines: 'kvm' } } as const;
const machine = { type: 'virtual-machine' } as const;
const ssd = { labels: { disk: 'ssd' } };
const hasSsd = { matchLabels: ssd.labels };
const byMember = { labelSelector: { matchLabels: { app: 'web' } }, topologyKey: hostnameLabel };
const byZone = { ...byMember, topologyKey: zoneLabel };
const large = { resources: { memory: '5Gi' } };
const disk = (settings: object) =>
  ({ devices: { root: { type: 'disk', disk: { path: '/', pool: 'local', ...settings } } } }) as const;
const rule = (expression: string) => [{ name: 'own', expression }];
const spread = { policy: 'spread', rigor: 'strict' } as const;
const compact = { policy: 'compact', rigor: 'strict' } as const;
const evacuation = { reason: 'evacuation' } as const;

// prettier-ignore
const cases: Record<string, readonly (readonly [name: string, given: Case, best: string, message?: string])[]> = {
  'members': [
    ['equals draw lots', {}, 'abc', 'have the same score'],
    ['fewest instances', { on: 'aabcc' }, 'b', 'on member b; a, c have more instances'],
    ['KVM before fewest instances', { a: withKvm, spec: machine, on: 'aa' }, 'a', 'b has no KVM'],
    ['KVM only for VMs', { a: withKvm, on: 'aac' }, 'b'],
    ['offline', { a: offline }, 'bc', 'a is offline'],
    ['evacuated', { a: { spec: { evacuated: true } } }, 'bc', 'a is evacuated'],
    ['leaving', { a: { deletionTimestamp: '2026-01-01T00:00:00Z' } }, 'bc', 'a is being removed'],
    ['manual', { a: { spec: { scheduling: 'manual' } }, to: { clusterGroup: 'default' } }, 'bc', 'target it by name'],
    ['for groups, none asked', { a: { spec: { scheduling: 'group' } } }, 'bc', 'that target its groups'],
    ['its group asked', { a: { spec: { scheduling: 'group', groups: ['g'] } }, to: { clusterGroup: 'g' } }, 'a'],
    ["the image's architecture", { a: arm, image: 'arm64' }, 'a', 'have architecture x86_64'],
    ['a personality', { a: arm, spec: { architecture: 'i686' } }, 'bc'],
    ['an architecture against its image', { a: arm, image: 'x86_64', spec: { architecture: 'aarch64' } }, ''],
    ['no pool', { spec: disk({ pool: 'fast' }) }, '', 'have not created storage pool fast'],
    ['no network', { spec: { devices: { eth0: { type: 'nic', nic: { network: 'wan' } } } } }, '', 'network wan'],
    ['a card', { a: equipped, spec: { devices: { g: { type: 'gpu' } } } }, 'a', 'have no gpu device that matches "g"'],
    ['another card', { a: equipped, spec: { devices: { g: { type: 'gpu', gpu: { vendorId: '8086' } } } } }, ''],
    ['a USB device that is not allowed', { a: equipped, spec: { devices: { u: { type: 'usb', usb: { required: true } } } } }, ''],
    ['one that it can do without', { spec: { devices: { u: { type: 'usb' } } } }, 'abc'],
    ['a volume', { spec: { devices: { d: { type: 'disk', disk: { path: '/d', volume: 'data' } } } } }, 'c', 'is on c'],
  ],
  'a named member': [
    ['whatever mode and group say', { a: { spec: { scheduling: 'manual' } }, to: { member: 'a' }, group: spread, on: 'a' }, 'a'],
    ['not there', { to: { member: 'z' } }, '', 'MemberNotFound: member "z" does not exist'],
    ['offline', { a: offline, to: { member: 'a' } }, '', 'MemberOffline: member a is offline'],
    ['of another architecture', { a: arm, image: 'x86_64', to: { member: 'a' } }, '', 'has architecture aarch64'],
    ['full', { spec: large, on: 'a', to: { member: 'a' } }, '', 'MemberUnavailable: member a does not have enough memory'],
  ],
  'room': [
    ['memory', { spec: large, on: 'abc' }, '', 'a, b, c do not have enough memory (needs 5Gi)'],
    ['the host keeps its share', { spec: { resources: { memory: '9Gi' } } }, ''],
    ['to the last byte', { spec: { resources: { memory: '8960Mi' } } }, 'abc'],
    ['overcommitted', { spec: large, on: 'abc', settings: { memoryPercent: 150 } }, 'abc'],
    ['CPUs', { spec: { resources: { cpus: 3 } }, on: 'abc', settings: { cpuPercent: 100 } }, '', '3 more CPUs'],
    ['disks and volumes', { spec: disk({ size: '80Gi' }), on: 'a' }, 'b', 'a, c do not have enough space (needs 80Gi)'],
    ['no limit needs none', { on: 'aabbcc', others: { spec: large } }, 'abc'],
    ['more than can be counted', { spec: { resources: { memory: '999999Ti' } }, on: 'a' }, ''],
  ],
  'placement groups': [
    ['not there', { to: { placementGroup: 'g' } }, '', 'PlacementGroupNotFound'],
    ['spread prefers another domain', { group: spread, on: 'a' }, 'c', 'b is in a failure domain with more'],
    ['spread, strict', { group: spread, on: 'abc' }, '', 'have an instance of placement group g already'],
    ['spread, permissive', { group: { ...spread, rigor: 'permissive' }, on: 'aabcc' }, 'b'],
    ['spread over domains, strict', { group: { ...spread, scope: 'failureDomain' }, on: 'ac' }, ''],
    ['and permissive', { group: { ...spread, rigor: 'permissive', scope: 'failureDomain' }, on: 'aac' }, 'c'],
    ['another namespace', { group: spread, on: 'abc', others: { namespace: 'team' } }, 'abc'],
    ['compact, the first', { group: compact }, 'abc'],
    ['compact, the fullest', { group: compact, on: 'abbcc' }, 'b'],
    ['compact, strict', { group: compact, on: 'a', a: offline }, '', 'are not member a, where placement group g is'],
    ['compact, permissive', { group: { ...compact, rigor: 'permissive' }, on: 'a', a: offline }, 'bc'],
    ['compact in a domain', { group: { ...compact, scope: 'failureDomain' }, on: 'a' }, 'b'],
  ],
  'labels': [
    ['a member required', { to: { memberAffinity: [{ labelSelector: hasSsd }] } }, '', 'memberAffinity[0]'],
    ['a member preferred', { a: ssd, on: 'aa', to: { memberAffinity: [{ labelSelector: hasSsd, weight: 1 }] } }, 'a'],
    ['affinity', { on: 'a', to: { affinity: [byZone] } }, 'b'],
    ['affinity, the first', { to: { affinity: [byMember] } }, 'abc'],
    ['affinity to nobody', { to: { affinity: [{ ...byMember, labelSelector: hasSsd }] } }, ''],
    ['anti-affinity', { on: 'a', to: { antiAffinity: [byZone] } }, 'c', 'antiAffinity[0]'],
    ['that of others', { on: 'a', others: { spec: { placement: { antiAffinity: [byZone] } } } }, 'c', 'selects this instance'],
    ['never across namespaces', { on: 'abc', to: { antiAffinity: [byZone] }, others: { namespace: 'team' } }, 'abc'],
    ['weights', { on: 'c', to: { affinity: [{ ...byZone, weight: 2 }], antiAffinity: [{ ...byZone, weight: 1 }] } }, 'c'],
    ['skew', { on: 'aac', to: { topologySpreadConstraints: [{ ...byZone, maxSkew: 1 }] } }, 'c', 'above 1'],
    ['more skew', { on: 'aac', to: { topologySpreadConstraints: [{ ...byZone, maxSkew: 2 }] } }, 'b'],
    ['no such label', { to: { topologySpreadConstraints: [{ ...byZone, topologyKey: 'constructor', maxSkew: 1 }] } }, ''],
    ['spread preferred', { on: 'aac', to: { topologySpreadConstraints: [{ ...byZone, maxSkew: 2, whenUnsatisfiable: 'ScheduleAnyway' }] } }, 'c'],
    ...([['In', ['ssd'], 'a'], ['NotIn', ['ssd'], 'bc'], ['Exists', undefined, 'a'], ['DoesNotExist', undefined, 'bc']] as const).map(
      ([operator, values, best]): [string, Case, string] => {
        const matchExpressions = [{ key: 'disk', operator, values: values && [...values] }];
        return [operator, { a: ssd, to: { memberAffinity: [{ labelSelector: { matchExpressions } }] } }, best];
      },
    ),
  ],
  'the program': [
    ['filters', { settings: { filters: rule('member.name != "a" || instance.project == "lab"') } }, 'bc', 'filter own'],
    ['scores', { on: 'abb', settings: { scores: rule('reason == "new" ? member.instanceCount : 0') } }, 'b', 'score own'],
    ['loops', { a: ssd, settings: { filters: rule('member.labels.exists(k, k == "disk") && "default" in member.groups') } }, 'a'],
    ['a filter that fails', { a: ssd, settings: { filters: rule('member.labels.disk == "ssd"') } }, 'a', 'no such key'],
    ['a score that fails', { on: 'cc', settings: { scores: rule('-9 / member.instanceCount') } }, 'c'],
  ],
  'somewhere else': [
    ['than it is, or was sent', { to: { member: 'a' }, desired: evacuation }, 'bc', 'a already has the instance'],
    ['for balance, not at the cost of a permissive spread', { group: { policy: 'spread', rigor: 'permissive' }, on: 'b', desired: { reason: 'rebalance', among: ['b'] } }, '', 'b has more instances of placement group'],
    ['nor of a permissive compact group', { group: { policy: 'compact', rigor: 'permissive' }, on: 'a', desired: { reason: 'rebalance' } }, ''],
    ['but where it is spread as well', { group: { policy: 'spread', rigor: 'permissive' }, on: 'ab', desired: { reason: 'rebalance', among: ['b'] } }, 'b'],
    ['for balance, not out of KVM', { a: withKvm, spec: machine, desired: { reason: 'rebalance' } }, '', 'b has no KVM'],
    ['among some', { desired: { reason: 'rebalance', among: ['a', 'c'] } }, 'c'],
    ['not in its own way', { to: { antiAffinity: [byZone] }, on: 'c', desired: evacuation }, 'b'],
    ['a compact group leaves together', { group: compact, on: 'aaa', desired: { ...evacuation, planned: new Map([['default/i0', 'c']]) } }, 'c'],
    ['not beside one that is only planned to leave', { group: { policy: 'spread', rigor: 'strict' }, on: 'b', desired: { ...evacuation, planned: new Map([['default/i0', 'c']]) } }, ''],
    ['a compact group is not torn apart', { group: compact, on: 'a', desired: { reason: 'rebalance' } }, ''],
  ],
};

describe('reconcilers/placement/place', () => {
  for (const [subject, rows] of Object.entries(cases)) {
    for (const [name, given, best, part = ''] of rows) {
      it(`${subject}: ${name}`, () => {
        const [found, message] = decide(given);
        assert.equal(found, best, message);
        assert.ok(message.includes(part), message);
      });
    }
  }

  it('keeps its explanation short among a thousand members, and counts them all', () => {
    const members = Array.from({ length: 1_000 }, (_, index) =>
      buildHost(`m${index}`, index % 2 === 0 ? {} : { status: { state: 'Blocked', message: `${index}` } }),
    );
    const { passedOver = [] } = createPlacementWorld(members).findPlace(buildInstance('web'), {
      reason: 'new',
    });
    assert.equal(
      passedOver.reduce((sum, { count }) => sum + count, 0),
      999,
    );
    assert.ok(JSON.stringify(passedOver).length < 3_000);
  });
});
