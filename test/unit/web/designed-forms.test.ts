import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';

import { loadAll } from 'js-yaml';

import { valueAt } from '../../../src/base/json-object.ts';
import { clusterLayout, instanceLayout } from '../../../web/model/form-layouts.ts';
import { toHint } from '../../../web/model/form-texts.ts';
import { findPrimaryDevice, withDeviceField } from '../../../web/model/primary-devices.ts';
import { schemaAt, toEditable, withSetting, type Schema } from '../../../web/model/schema.ts';

describe('web/model/form-layouts', () => {
  for (const [file, layout] of Object.entries({ instance: instanceLayout, cluster: clusterLayout }))
    it(`names only fields of ${file}.yaml`, () => {
      const [crd] = loadAll(readFileSync(new URL(`../../../crds/${file}.yaml`, import.meta.url), 'utf8'));
      const [version] = valueAt(crd, ['spec', 'versions']) as { schema: { openAPIV3Schema: Schema } }[]; // a CRD
      const schema = toEditable(version?.schema.openAPIV3Schema ?? {});
      const unknown = Object.values(layout)
        .flat()
        .filter(({ path }) => schemaAt(schema, path.split('.')) === undefined);
      assert.deepEqual(unknown, []);
    });

  it('leaves no empty object behind when a setting is cleared', () => {
    assert.deepEqual(
      withSetting({ spec: { boot: { priority: 1 } } }, ['spec', 'boot', 'priority'], undefined),
      { spec: {} },
    );
  });

  it("leaves LXD's key out of a hint", () =>
    assert.equal(toHint('A port. LXD: core.dns_address.'), 'A port.'));
});

describe('web/model/primary-devices', () => {
  const root = (disk: object) => ({ type: 'disk', disk: { path: '/', ...disk } });
  const having = (devices: unknown) => ({ spec: { devices } });
  const profile = having({ data: { type: 'disk', disk: { path: '/srv' } }, system: root({ pool: 'local' }) });
  const cases = [
    ['copies the device of the profile', undefined, 'size', '1GiB', root({ pool: 'local', size: '1GiB' })],
    [
      'drops a copy that no longer differs',
      root({ pool: 'local', size: '1GiB' }),
      'size',
      undefined,
      undefined,
    ],
    ['keeps other changes', root({ pool: 'fast', size: '1GiB' }), 'size', undefined, root({ pool: 'fast' })],
    [
      "goes back to the profile's pool",
      root({ pool: 'fast', size: '1GiB' }),
      'pool',
      undefined,
      root({ pool: 'local', size: '1GiB' }),
    ],
  ] as const;
  for (const [title, own, key, value, want] of cases)
    it(title, () => {
      const device = findPrimaryDevice('disk', having(own && { system: own }), [profile]);
      assert.equal(device.name, 'system');
      assert.deepEqual(withDeviceField(device, key, value), want);
    });

  it('adds a NIC under a free name, whatever the YAML holds', () => {
    const names = [null, 'text', { eth0: null }, { eth0: { type: 'none' } }].map(
      (devices) => findPrimaryDevice('nic', having(devices), []).name,
    );
    assert.deepEqual(names, ['eth0', 'eth0', 'nic1', 'nic1']);
  });
});
