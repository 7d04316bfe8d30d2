import assert from 'node:assert/strict';
import {
  buildNewSetsScript,
  buildNftUpdateScript,
  renderPolicyTables,
} from '../../../../../src/hostagent/network/bridge/policy/policy-tables.ts';

// The kernel's races last microseconds, and differ between its versions. So these tests check the scripts.
describe('hostagent/network/bridge/policy-tables', () => {
  const network = { name: 'lan', interface: 'lan', ipv4: { address: '10.0.0.1/24' } };
  const nic = {
    id: 'port1',
    hwaddr: '02:00:00:00:00:01',
    addresses: ['10.0.0.2', 'fd00::2'],
    otherAddresses: [],
    routes: [],
  };
  const tiers = [[{ action: 'Drop', isLogged: false, origin: 'shop/db', peers: ['foes'] }]];
  const tables = renderPolicyTables(network, [nic], {
    acls: {
      groups: [{ name: 'abcdef', nics: [nic.id], ingress: tiers, egress: tiers }],
      sets: new Map([['foes', ['192.0.2.0/24']]]),
    },
    forwards: [],
    farNics: new Set(),
    memberAddresses: [],
  });

  it('creates a set before the transaction whose rules use it, and only once', () => {
    const [name] = tables.inet.sets.keys();
    const update = buildNftUpdateScript('lan', tables, new Set());
    assert(update.includes(`@${name} drop`), update);
    assert.doesNotMatch(update, /flags interval/);
    assert(buildNewSetsScript('lan', tables, new Set()).includes(`set ${name} {`));
    assert.equal(buildNewSetsScript('lan', tables, new Set([`inet set ${name}`])), '');
  });

  it('follows every map with a rule that drops a packet which missed in it', () => {
    const chains = [...Object.values(tables.bridge.chains), ...Object.values(tables.inet.chains)];
    const afterMaps = chains.flatMap((rules) => rules.filter((_, at) => / v?map /.test(rules[at - 1] ?? '')));
    assert.equal(afterMaps.length, chains.flat().filter((rule) => / v?map /.test(rule)).length);
    assert.notEqual(afterMaps.length, 0);
    for (const rule of afterMaps) assert.match(rule, /drop$/);
  });
});
