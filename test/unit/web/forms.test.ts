import assert from 'node:assert/strict';

import { describeCause, summarize } from '../../../web/model/form-texts.ts';
import { listOffered, type Schema } from '../../../web/model/schema.ts';

describe('web/model/form-texts', () => {
  const summaries: readonly (readonly [unknown, string])[] = [
    [undefined, ''],
    [['a', 'b'], 'a, b'],
    [{ kind: '', name: '' }, ''],
    [[{ kind: 'User', name: 'ann' }, { kind: '' }, { name: 'ops' }], 'kind User, name ann; name ops'],
    [{ action: 'Allow', ports: [{ port: 80 }] }, 'action Allow, ports port 80'],
    // An empty selector chooses all, which is not what none does.
    [{ from: [{ instanceSelector: {} }], ports: [] }, 'from instanceSelector {}, ports []'],
  ];
  for (const [value, text] of summaries)
    it(`sums up ${JSON.stringify([value])}`, () => assert.equal(summarize(value), text));

  it('leaves the regular expression out of a refusal', () => {
    assert.equal(
      describeCause(`Invalid value: "lots": spec.memory in body should match '^[0-9]+$'`),
      'Invalid value: "lots": see the expected format below the field',
    );
    assert.equal(describeCause('required value'), 'Required value');
  });
});

describe('web/model/schema: what a form offers', () => {
  const part = { type: 'object' };
  const device = { properties: { type: { type: 'string' }, disk: part, nic: part, unixDevice: part } };
  const quota = { properties: { hard: part, scopes: { description: 'Not served: it counts all.' } } };
  const held = {
    properties: { image: part, hold: { description: 'Set by a Transfer: it is not running.' } },
  };
  const pool = { properties: { driver: { enum: ['lvm', 'zfs'] }, config: part, lvm: part, zfs: part } };
  const ofDevice = ['spec', 'devices', 'data'];
  const cases: readonly (readonly [Schema, readonly string[], object, string])[] = [
    [device, ofDevice, { type: 'none' }, 'type'],
    [device, ofDevice, { type: 'disk' }, 'type disk'],
    [device, ofDevice, { type: 'unix-char' }, 'type unixDevice'],
    [device, ofDevice, { type: 'nic', disk: { path: '/' } }, 'type disk nic'],
    [device, ['spec'], { type: 'disk' }, 'type disk nic unixDevice'],
    [pool, ['spec'], { driver: 'zfs' }, 'driver config zfs'],
    [held, ['spec'], {}, 'image'],
    [held, ['spec'], { hold: 'adopt' }, 'image hold'],
    [quota, ['spec'], {}, 'hard'],
    [quota, ['spec'], { scopes: [] }, 'hard scopes'],
  ];
  for (const [schema, path, value, offered] of cases)
    it(`is ${offered} for ${JSON.stringify(value)} at ${path.join('.')}`, () => {
      const keys = listOffered(schema, path, value).map(([key]) => key);
      assert.equal(keys.join(' '), offered);
    });
});
