import assert from 'node:assert/strict';
import { findViolations } from '../../../src/api/access/restriction.ts';
import type { Cluster } from '../../../src/api/generated/cluster.ts';
import type { InstanceSpec } from '../../../src/api/generated/instance.ts';
import type { Profile } from '../../../src/api/generated/profile.ts';
import { expandWithExistingProfiles } from '../../../src/api/instance/expand-instance.ts';
import {
  describeDeniedHostAccess,
  findHostAccess,
  listDeniedHostAccess,
  type HostGrant,
} from '../../../src/api/instance/host-access.ts';
import { describeUnsupportedSettings } from '../../../src/api/instance/machines.ts';
import { parseRawIdmap } from '../../../src/api/instance/raw-idmap.ts';
import { findRawDnsmasqProblem, findRawLxcProblem } from '../../../src/api/instance/raw-lines.ts';
import { resourceDemandOf } from '../../../src/api/placement/demand.ts';
import { splitWords } from '../../../src/base/split-words.ts';
import { parseGrant } from '../../../src/cli/cluster/grant-host-access.ts';
import { expandEphemeralFlag } from '../../../src/cli/program/lxc-words.ts';
import { configChangeFor, readConfigKey } from '../../../src/lxd/instance-settings.ts';

const name = { namespace: 'blue', name: 'web' };
const head = { apiVersion: 'muster.dev/v1alpha1', metadata: name } as const;
const profileOf = (spec: Profile['spec']): Profile => ({ ...head, kind: 'Profile', spec });
const expand = (spec: InstanceSpec, profile: Profile['spec'] = {}) =>
  expandWithExistingProfiles({ spec }, () => profileOf(profile));
const accessOf = (...hostAccess: HostGrant[]) =>
  findHostAccess({ ...head, kind: 'Cluster', spec: { hostAccess } } satisfies Cluster, name);

const lowLevel = {
  linux: { kernelModules: ['br_netfilter'], sysctl: { 'vm.swappiness': '1', 'net.ipv4.ip_forward': '1' } },
  raw: { idmap: 'both 1000-1001 500-501', lxc: 'lxc.cap.drop=' },
} satisfies Profile['spec'];

describe('the keys that LXD profiles use', () => {
  it('are read back as they were set', () => {
    const keys = {
      'boot.autostart': 'false',
      'limits.memory': '50%',
      'limits.memory.swap': 'true',
      'linux.kernel_modules': 'overlay,nf_nat',
      'linux.sysctl.net.ipv4.ip_forward': '1',

      'raw.idmap': 'both 1000 1000',
      'raw.lxc': 'lxc.cap.drop=\n',
      'environment.discovery.type': 'single',
    };
    const spec = configChangeFor(Object.entries(keys));
    assert.deepEqual(
      Object.keys(keys).map((key) => readConfigKey(spec, key)),
      Object.values(keys),
    );
  });

  it('prefer cloud-init.user-data to user.user-data, in either order', () => {
    const settings = Object.entries({ 'cloud-init.user-data': 'new', 'user.user-data': 'old' });
    for (const ordered of [settings, settings.toReversed()])
      assert.deepEqual(configChangeFor(ordered), { cloudInit: { userData: 'new' } });
  });

  it('mix sysctls and schedules of profiles key by key', () => {
    const { linux, snapshots } = expand(
      { linux: { sysctl: { 'vm.swappiness': '2' } }, snapshots: { expiry: '1d' } },
      { ...lowLevel, snapshots: { schedule: '@daily', expiry: '1w' } },
    );
    assert.deepEqual(linux, {
      ...lowLevel.linux,
      sysctl: { 'vm.swappiness': '2', 'net.ipv4.ip_forward': '1' },
    });
    assert.deepEqual(snapshots, { schedule: '@daily', expiry: '1d' });
  });

  it('are ignored by a VM in a profile, and refused in its own spec', () => {
    const type = 'virtual-machine';
    const shared = expand(
      { type },
      { ...lowLevel, security: { nesting: true }, resources: { swap: '0', cpus: 2 } },
    );
    assert.deepEqual(
      [describeUnsupportedSettings(shared), listDeniedHostAccess(shared, accessOf()), shared.resources.cpus],
      [undefined, [], 2],
    );
    assert.match(
      describeUnsupportedSettings(expand({ type, ...lowLevel })) ?? '',
      /linux\.kernelModules, linux\.sysctl, raw\.idmap, raw\.lxc$/,
    );
    const live = expand({ type, resources: { memory: '10%' }, migration: { stateful: true } });
    assert.match(describeUnsupportedSettings(live) ?? '', /percent/);
  });

  it('need grants that no earlier grant implies, also through a profile', () => {
    const earlier = accessOf(
      { instances: ['*'], paths: ['/'], privileged: true, nesting: true },
      { networks: ['*'], rawDnsmasq: true },
    );
    assert.deepEqual(
      listDeniedHostAccess(expand({}, lowLevel), earlier).map(({ field }) => field),
      ['kernelModules', 'sysctls', 'uids', 'gids', 'rawLxc'],
    );
    const partly = accessOf({
      instances: ['*'],
      uids: ['1001-2000'],
      gids: ['900-1001'],
      kernelModules: ['br-netfilter'],
    });
    assert.deepEqual(
      listDeniedHostAccess(expand(lowLevel), partly).map(({ field }) => field),
      ['sysctls', 'uids', 'rawLxc'],
    );
  });

  it('are allowed by the grant command that the refusal prints, as is every device', () => {
    const asked = expand({
      ...lowLevel,
      security: { nesting: true, privileged: true },
      devices: {
        disk: { type: 'disk', disk: { path: '/mnt', source: "/srv/Ann's a,b=c/" } },
        node: { type: 'unix-char', unixDevice: { source: '/dev/zfs', dataset: 'tank/blue' } },
        port: { type: 'proxy', proxy: { listen: 'tcp:[::]:80', connect: 'tcp:127.0.0.1:80' } },
        gpu: { type: 'gpu' },
        usb: { type: 'usb', usb: { vendorId: '046d' } },
        tpm: { type: 'tpm' },
      },
    });
    const [, command = ''] =
      /"muster cluster grant (.*)"$/.exec(
        describeDeniedHostAccess(listDeniedHostAccess(asked, accessOf()), name),
      ) ?? [];
    const [target = '', ...words] = splitWords(command) ?? [];
    assert.deepEqual(listDeniedHostAccess(asked, accessOf(parseGrant(target, words, {}))), []);
    assert.throws(() => parseGrant('web', ['nesting=true'], {}), /no namespace/);
    assert.throws(() => parseGrant('blue/web', ['nesting=false'], {}), /grants nothing/);
    assert.throws(() => parseGrant('blue/web', ['path=/srv'], {}), /paths/);
  });

  it('are forbidden by a Restriction, in an InstanceSet and its profiles too', () => {
    const spec = { replicas: 1, template: { spec: { security: { interceptMknod: true } } } };
    const context = {
      getProfile: () => profileOf({ ...lowLevel, snapshots: { schedule: '@daily' } }),
      getMember: () => undefined,
    };
    const set = { ...head, kind: 'InstanceSet', spec };
    assert.deepEqual(
      findViolations(set, { ...context, allowed: {} }).map(({ rule }) => rule),
      ['interception', 'lowLevel', 'lowLevel', 'lowLevel', 'lowLevel', 'snapshots'],
    );
    assert.deepEqual(
      findViolations(set, { ...context, allowed: { interception: true, lowLevel: true, snapshots: true } }),
      [],
    );
  });

  it('reserve a percentage of a host, up to what it has for instances', () => {
    const reserve = (memory: string) =>
      resourceDemandOf(expand({ resources: { memory } }), 100 * 2 ** 30).memoryBytes / 2 ** 30;
    assert.deepEqual(['25%', '100%'].map(reserve), [25, 92]);
  });

  for (const [text, want] of [
    ['both 1000', /is not "uid"/],
    ['user 1 1', /is not "uid"/],
    ['uid 5-1 5-1', /is not "uid"/],
    ['uid 4294967295 1', /is not "uid"/],
    ['uid 1-2 1', /different sizes/],
    ['both 1-5 1-5\r\ngid 9 5', /overlaps/],
    ['uid 1 1\nuid 1 2', /overlaps/],
  ] as const) {
    it(`refuse the raw.idmap ${JSON.stringify(text)}`, () => {
      assert.match(parseRawIdmap(text).problem ?? '', want);
    });
  }

  it('check each line of raw.lxc and raw.dnsmasq', () => {
    assert.equal(
      findRawLxcProblem('# note\r\n\n lxc.mount.auto=proc:rw sys:rw\r\nlxc.cap.drop ='),
      undefined,
    );
    assert.match(findRawLxcProblem('lxc.log.file = /tmp/log') ?? '', /cannot be set/);
    assert.match(findRawLxcProblem('lxc.uts.name = a\rlxc.ephemeral = 1') ?? '', /not of the form/);
    assert.equal(findRawDnsmasqProblem('auth-zone=lxd\ndns-loop-detect # why'), undefined);
    assert.match(findRawDnsmasqProblem('no-daemon') ?? '', /cannot be set/);
  });

  it("distinguish lxc's -e (ephemeral) from Docker's -e (environment variable)", () => {
    assert.deepEqual(
      expandEphemeralFlag('-e image -e A=b -e --config=a=b -- sh -e'.split(' ')).join(' '),
      '--ephemeral image -e A=b --ephemeral --config=a=b -- sh -e',
    );
  });
});
