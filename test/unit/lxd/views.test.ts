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

  it('ignores an annotation that is not its own', () => {
    for (const text of ['{', '[]', '{"config":{"a":1,"b":[]}}']) {
      const metadata = { name: 'a', annotations: { 'muster.dev/lxd-spellings': text } };
      assert.deepEqual(toLxdConfig(instanceRules, { metadata, spec: {} }), {});
    }
  });
});

describe('lxd/views/parse-filter', () => {
  const view = { name: 'web-1', status: 'Running', config: { 'user.role': 'a b' } };
  const filters = [
    ['', true],
    ['name eq web', false],
    ['name eq (^web$|^web.*)', true],
    ['status eq running and config.user.role eq "a b"', true],
    ['not status eq Running or name ne web-1', false],
    ['name eq [', false],
  ] as const;
  for (const [filter, wanted] of filters)
    it(`"${filter}" is ${wanted}`, () => assert.equal(parseFilter(filter)(view), wanted));

  it('refuses an invalid filter expression', () => {
    for (const text of ['name', 'name is web', 'name eq a name eq b', 'name eq a and'])
      assert.throws(() => parseFilter(text), /Invalid filter/);
  });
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
