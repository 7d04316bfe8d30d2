import assert from 'node:assert/strict';
import { backupLabel } from '../../../src/api/cluster/backup.ts';
import type { Instance } from '../../../src/api/generated/instance.ts';
import { snapshots } from '../../../src/api/generated/resources.ts';
import { instanceRules } from '../../../src/lxd/instance-settings.ts';
import { toLxdConfig, writeConfig } from '../../../src/lxd/views/config-view.ts';
import { selectShownSnapshots } from '../../../src/lxd/views/instance-view.ts';
import { parseFilter } from '../../../src/lxd/views/parse-filter.ts';

describe('lxd/views/config-view', () => {
  const empty: Pick<Instance, 'metadata' | 'spec'> = { metadata: { name: 'a' }, spec: { image: 'box' } };
  const write = (...configs: Record<string, string>[]) =>
    configs.reduce((object, config) => writeConfig(instanceRules, object, config), empty);

  const configs = [
    { 'limits.memory': '1GB', 'limits.cpu': '0-3', 'limits.memory.swap': 'false' },
    { 'linux.kernel_modules': 'a, b', 'linux.sysctl.net.ipv4.ip_forward': '1', 'boot.autostart': 'YES' },
    { 'user.user-data': 'old', 'cloud-init.user-data': 'new' },
    { 'security.idmap.isolated': 'true', 'user.a': ' x ' },
  ];
  for (const config of configs) {
    it(`returns ${JSON.stringify(config)} as written, and forgets it when it is removed`, () => {
      assert.deepEqual(toLxdConfig(instanceRules, write(config)), config);
      const { metadata, spec } = write(config, {});
      assert.deepEqual([spec, metadata.annotations ?? {}], [empty.spec, {}]);
    });
  }

  it('needs no annotation for values that are spelled as their fields are', () => {
    assert.deepEqual(
      write({ 'limits.cpu': '2', 'volatile.uuid': 'x', 'user.b': '' }).metadata,
      empty.metadata,
    );
  });

  it('falls back to the older key of a field when the newer one is removed', () => {
    const object = write(
      { 'user.user-data': 'old', 'cloud-init.user-data': 'new' },
      { 'user.user-data': 'old' },
    );
    assert.deepEqual(object.spec.cloudInit, { userData: 'old' });
  });

  it('applies a key that is set beside its unchanged alias', () => {
    const shown = { 'security.devlxd': 'true' };
    const object = write(shown, { ...shown, 'security.guestapi': 'false' });
    assert.deepEqual(object.spec.security, { guestSocket: false });
    assert.deepEqual(toLxdConfig(instanceRules, object), { 'security.guestapi': 'false' });
  });

  it("hides the other instance type's keys, and shows boot.mode to LXD 6.7", () => {
    const spec = { boot: { firmware: 'BIOS' }, security: { secureBoot: false, nesting: true } };
    const show = (instanceType: 'container' | 'virtual-machine') =>
      toLxdConfig({ ...instanceRules, dialect: 'lxd-6.7', instanceType }, { ...empty, spec });
    assert.deepEqual(show('container'), { 'security.nesting': 'true' });
    assert.deepEqual(show('virtual-machine'), { 'boot.mode': 'bios' });
  });

  it('ignores an annotation that is not its own', () => {
    for (const text of ['{', '[]', '{"config":{"a":1,"b":[]}}']) {
      const metadata = { name: 'a', annotations: { 'muster.dev/lxd-spellings': text } };
      assert.deepEqual(toLxdConfig(instanceRules, { metadata, spec: {} }), {});
    }
  });
});

describe('lxd/views/parse-filter', () => {
  const view = {
    name: 'web-1',
    status: 'Running',
    status_code: 103,
    ephemeral: false,
    profiles: ['default'],
    state: null,
    expanded_config: {},
    config: {
      'user.role': 'a b',
      'limits.cpu': '2',
      'linux.cpu': '3',
      'l.memory': '1',
      'limits.memory': '2',
    },
    devices: { eth0: { 'ipv4.address': '10.0.0.2' } },
  };
  const filters = [
    ['', true],
    ['name eq web', false],
    ['name eq (^web$|^web.*)', true],
    ['status eq running and config.user.role eq "a b"', true],
    ['not status eq Running or name ne web-1', false],
    ['status eq stopped,running', true],
    ['status eq stopped,frozen', false],
    ['status ne stopped,running', false],
    ['config.u.role eq "a b"', true],
    ['config.user.r eq "a b"', false],
    ['config.li.cpu eq 2', true],
    ['config.l.memory eq 1', true],
    ['devices.eth0.i.address eq 10.0.0.2', true],
    ['devices.eth1.name eq eth1', false],
    ['ephemeral eq 0 and status_code eq 103', true],
    ['profiles eq ["default"]', true],
    ['profiles eq []', false],
    ['expanded_config.l.memory eq 1GiB or expanded_config.u.role eq db', false],
    ['state.status eq Running', false],
    ['update_source.protocol ne simplestreams', true],
  ] as const;
  for (const [filter, wanted] of filters)
    it(`"${filter}" is ${wanted}`, () => assert.equal(parseFilter(filter)(view), wanted));

  it('refuses an invalid filter expression', () => {
    for (const text of [
      'name',
      'name is web',
      'name eq a name eq b',
      'name eq a and',
      'name eq "a',
      'name ne web-(',
    ])
      assert.throws(() => parseFilter(text), /Invalid filter/);
  });

  for (const [filter, message] of [
    ['statsu eq Running', /unknown field "statsu"; did you mean/],
    ['name eq other and name.first eq a', /unknown field "name.first"/],
    ['expanded_config.stauts eq running', /no setting "stauts"/],
    ['config eq a', /not a single value/],
    ['devices.eth0 eq a', /not a single value/],
    ['profiles eq default', /whole list/],
    ['ephemeral eq yes', /true or false/],
    ['status_code eq running', /a number/],
  ] as const)
    it(`refuses "${filter}" instead of matching nothing`, () =>
      assert.throws(() => parseFilter(filter)(view), message));
});

describe('lxd/views/instance-view', () => {
  it("leaves out a cluster backup's snapshots, which a refresh would delete and a copy would send", () => {
    const { apiVersion, kind } = snapshots;
    const own = {
      apiVersion,
      kind,
      metadata: { name: 'web.a' },
      spec: { of: { kind: 'Instance', name: 'web' } },
    } as const;
    const temporary = { ...own, metadata: { name: 'web.b', labels: { [backupLabel]: 'nightly' } } };
    assert.deepEqual(selectShownSnapshots([own, temporary]), [own]);
  });
});
