import assert from 'node:assert/strict';
import { clusterChangeFor, readClusterSetting } from '../../../src/lxd/cluster-settings.ts';
import { readKeyValues } from '../../../src/lxd/arguments/key-values.ts';
import {
  memberPatchForKey,
  memberPatchForKeys,
  readSetting,
  readSettings,
} from '../../../src/lxd/member-settings.ts';
import { splitList } from '../../../src/lxd/arguments/split-list.ts';
import { withoutRoles, withRoles } from '../../../src/cli/cluster/member-roles.ts';
import { buildMember } from '../../support/build-objects.ts';

describe('cli: edits of a member', () => {
  const member = buildMember('n1', { spec: { address: '192.0.2.1:8443', roles: ['ovn-chassis'] } });

  const added: readonly [readonly string[], readonly string[] | RegExp][] = [
    [['control-plane'], ['ovn-chassis', 'control-plane']],
    [['ovn-chassis'], /member "n1" already has the role "ovn-chassis"/],
    [['database-voter'], /"database-voter" is assigned automatically and cannot be added manually/],
    [['king'], /unknown role "king"; available roles: control-plane, ovn-chassis/],
  ];
  for (const [roles, want] of added) {
    it(`adds ${roles.join(',')}: ${String(want)}`, () => {
      if (want instanceof RegExp) assert.throws(() => withRoles(member, roles), want);
      else assert.deepEqual(withRoles(member, roles), want);
    });
  }

  const removed: readonly [readonly string[], readonly string[] | RegExp][] = [
    [['ovn-chassis'], []],
    [['control-plane'], /member "n1" does not have the role "control-plane"/],
    [['database'], /"database" is assigned automatically and cannot be removed manually/],
  ];
  for (const [roles, want] of removed) {
    it(`removes ${roles.join(',')}: ${String(want)}`, () => {
      if (want instanceof RegExp) assert.throws(() => withoutRoles(member, roles), want);
      else assert.deepEqual(withoutRoles(member, roles), want);
    });
  }

  const settings: readonly [string, string | undefined, object | RegExp][] = [
    ['scheduler.instance', 'manual', { scheduling: 'manual' }],
    ['scheduler.instance', undefined, { scheduling: null }],
    ['scheduler.instance', 'never', /cannot be "never"; use one of all, group, manual/],
    ['failure_domain', 'rack-2', { failureDomain: 'rack-2' }],
    ['failure_domain', undefined, { failureDomain: null }],
    ['failure_domain', '', /cannot be empty/],
    ['description', 'front', { description: 'front' }],
    ['user.rack', '7', { config: { 'user.rack': '7' } }],
    ['user.rack', undefined, { config: { 'user.rack': null } }],
    ['core.https_proxy', ':8443', /a member has no setting "core.https_proxy"/],
    ['user.', 'x', /no setting "user."/],
  ];
  for (const [key, value, want] of settings) {
    it(`${value === undefined ? 'unsets' : 'sets'} ${key}=${value ?? ''}`, () => {
      if (want instanceof RegExp) assert.throws(() => memberPatchForKey(key, value), want);
      else assert.deepEqual(memberPatchForKey(key, value), want);
    });
  }

  it('reads every setting', () => {
    const rack = buildMember('n2', { spec: { config: { 'user.rack': '7' } } });
    assert.deepEqual(readSettings(rack), {
      'scheduler.instance': 'all',
      failure_domain: 'default',
      'cluster.https_address': 'n2:8443',
      'user.rack': '7',
    });
  });

  it('reads the effective settings, including defaults', () => {
    const keys = ['scheduler.instance', 'failure_domain', 'description', 'user.rack'];
    assert.deepEqual(
      keys.map((key) => readSetting(member, key)),
      ['all', 'default', '', ''],
    );
  });

  it('refuses an unknown setting', () => {
    assert.throws(() => readSetting(member, 'user'), /a member has no setting "user"/);
  });

  it('changes several settings at once', () => {
    const values = new Map([
      ['user.rack', '7'],
      ['description', 'front'],
      ['user.row', undefined],
    ]);
    const config = { 'user.rack': '7', 'user.row': null };
    assert.deepEqual(memberPatchForKeys(values), { description: 'front', config });
  });

  it('splits lists, and refuses empty or duplicate entries', () => {
    assert.deepEqual(splitList('a, b'), ['a', 'b']);
    assert.throws(() => splitList('a,,b'), /empty item/);
    assert.throws(() => splitList('a,a'), /"a" is listed twice/);
  });
});

describe('cli: addresses of a member', () => {
  const cases: readonly [string, string | undefined, object][] = [
    ['cluster.https_address', '10.0.0.1', { address: '10.0.0.1:8443' }],
    ['cluster.https_address', '2001:db8::1', { address: '[2001:db8::1]:8443' }],
    ['core.https_address', '10.0.0.1:443, [::1]', { clientAddresses: ['10.0.0.1:443', '[::1]:8443'] }],
    ['core.https_address', ':8443', { clientAddresses: ['[::]:8443'] }],
    ['core.https_address', '::', { clientAddresses: ['[::]:8443'] }],
    ['core.https_address', '', { clientAddresses: null }],
    ['core.https_address', undefined, { clientAddresses: null }],
  ];
  for (const [key, value, change] of cases) {
    it(`takes ${key} ${String(value)}`, () => assert.deepEqual(memberPatchForKey(key, value), change));
  }

  it('leaves no member without an address', () => {
    assert.throws(() => memberPatchForKey('cluster.https_address', undefined), /cannot be unset/);
  });
});

describe('cli: key=value', () => {
  const cases: readonly [readonly string[], readonly (readonly [string, string])[] | RegExp][] = [
    [['a', '1'], [['a', '1']]],
    [['a=1'], [['a', '1']]],
    [['a', 'b=1'], [['a', 'b=1']]],
    [
      ['a=1=2', 'b='],
      [
        ['a', '1=2'],
        ['b', ''],
      ],
    ],
    [['a'], /"a" has no value: write key=value/],
    [['a=1', 'b'], /"b" has no value/],
    [['a', '1', 'b'], /"a" has no value/],
    [['=1'], /"=1" has no value/],
    [['a=1', 'a=2'], /"a" has two values/],
  ];
  for (const [words, want] of cases) {
    it(words.join(' '), () => {
      if (want instanceof RegExp) assert.throws(() => readKeyValues(words), want);
      else assert.deepEqual([...readKeyValues(words)], want);
    });
  }
});

describe('cli: settings of the cluster', () => {
  const change = (key: string, value: string | undefined) => clusterChangeFor(new Map([[key, value]]));

  it('translates the keys into fields', () => {
    assert.deepEqual(change('cluster.max_voters', '5'), { maxVoters: 5 });
    assert.deepEqual(change('cluster.join_token_expiry', undefined), { joinTokenExpiry: null });
    assert.throws(
      () => change('cluster.max_voters', 'five'),
      /cluster\.max_voters: "five" is not an integer/,
    );
    assert.throws(
      () => change('cluster.max_voter', '5'),
      /no setting "cluster\.max_voter"; did you mean cluster\.max_voters\?/,
    );
  });

  it('are read with their defaults', () => {
    assert.equal(readClusterSetting(undefined, 'cluster.max_voters'), '3');
    assert.throws(() => readClusterSetting(undefined, 'cluster.nonsense'), /no setting "cluster\.nonsense"/);
  });
});
