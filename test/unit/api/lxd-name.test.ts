import assert from 'node:assert/strict';
import { toHostname, toLxdName, toObjectName, withLxdNames } from '../../../src/api/formats/lxd-name.ts';

describe('api: object names that encode LXD names', () => {
  const names = [
    'lxBuildHost',
    'Web',
    'wEb',
    'before_upgrade',
    'before:upgrade',
    '2026-01-31T0200',
    '_x',
    'a b',
    'größe',
    'a..b',
    'end-',
    '🙂',
  ];

  it('are valid, distinct, and decode to the original LXD name', () => {
    const own = names.map((name) => toObjectName(name));
    for (const name of own) assert.match(name, /^[a-z][a-z0-9-]{0,61}[a-z0-9]$/);
    assert.equal(new Set(own).size, names.length);
    assert.deepEqual(own.map(toLxdName), names);
    assert.deepEqual(
      own.map((name) => toObjectName(name, 'volume')),
      own,
    );
  });

  it('do not change, because they are stored', () => {
    assert.deepEqual([toObjectName('Web'), toObjectName('my_data')], ['web--x278o', 'my-data--x82f1']);
  });

  it('equal the LXD name if it is valid for the kind', () => {
    assert.deepEqual([toObjectName('v2.4'), toObjectName('1st', 'project')], ['v2.4', '1st']);
    assert.equal(toLxdName(toObjectName('v2.4', 'volume')), 'v2.4');
    assert.notEqual(toObjectName('1st', 'volume'), '1st');
  });

  it('are decoded within a message, while names that only look encoded stay unchanged', () => {
    const text = `Snapshot ${toObjectName('Web')}.${toObjectName('a_b')} of web--x1234 failed`;
    assert.equal(withLxdNames(text), 'Snapshot Web.a_b of web--x1234 failed');
  });

  it('never stand for a path, a line break or an invalid host name', () => {
    for (const name of ['../x', 'a\nb', '"']) assert.equal(toLxdName(toObjectName(name)), toObjectName(name));
    assert.deepEqual(
      ['Web', 'a b'].map((name) => toHostname(toObjectName(name))),
      ['Web', toObjectName('a b')],
    );
  });
});
