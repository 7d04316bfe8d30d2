import assert from 'node:assert/strict';
import type { NetworkPort } from '../../../../src/api/generated/network-port.ts';
import { nicOfPort } from '../../../../src/api/policy/nic-of-port.ts';
import { compilePolicy, mayNicHaveAclRules } from '../../../../src/api/policy/compile-policy.ts';
import { flattenTiers, type CompiledPolicy } from '../../../../src/api/policy/compiled-policy.ts';
import { evaluatePacket } from '../../../../src/api/policy/evaluate-packet.ts';
import { mergeSubnets } from '../../../../src/base/net/address-ranges.ts';
import { aclScenes } from '../../../support/policy/acl-cases.ts';
import { addressOf, describeAclCases } from '../../../support/policy/acl-contract.ts';
import { buildAcl, buildAddressSet, castSources } from '../../../support/policy/cast.ts';

describe('api/policy/compile-policy', () => {
  let policy: CompiledPolicy;
  describeAclCases(
    () => ({
      apply: (objects) => Promise.resolve(void (policy = compilePolicy(castSources(objects)))),
      probe({ from, to, family, protocol, port }, destination) {
        const packet = { source: addressOf({ to: from, family }), destination, protocol, port };
        const rules = [
          ...evaluatePacket(policy, from, 'egress', packet),
          ...evaluatePacket(policy, to, 'ingress', packet),
        ];
        const action = rules.find((rule) => rule.action !== 'Allow')?.action ?? 'Allow';
        return Promise.resolve(({ Allow: 'passes', Drop: 'dropped', Reject: 'rejected' } as const)[action]);
      },
    }),
    0,
  );

  it('matches a NIC with a reserved IPv6 address also by its SLAAC address', () => {
    const hwaddr = '00:16:3e:00:00:07';
    const port: NetworkPort = {
      apiVersion: '',
      kind: '',
      metadata: { name: 'foe', namespace: 'shop' },
      spec: { network: 'lan', instance: 'foe', device: 'eth0', member: 'm2', hwaddr },
      status: { hwaddr, ipv6Address: 'fd77::7' },
    };
    const rules = [{ action: 'Drop' as const, from: [{ instanceSelector: {} }] }];
    const acls = [buildAcl('shop/a', { instanceSelector: {}, ingress: { rules, defaultAction: 'Allow' } })];
    const sources = castSources({ acls });
    const nics = [...sources.nics, nicOfPort(port, { status: { ipv6Address: 'fd77::1/64' } })];
    const evaluate = (source: string) =>
      evaluatePacket(compilePolicy({ ...sources, nics }), 'db', 'ingress', {
        source,
        destination: 'fd77::12',
        protocol: 'ping',
      })[0]?.action;
    assert.deepEqual(['fd77::7', 'fd77::216:3eff:fe00:7', 'fd77::8'].map(evaluate), [
      'Drop',
      'Drop',
      'Allow',
    ]);
  });

  it('finds the NICs with ACLs without compiling the rules', () => {
    for (const sources of aclScenes.map(castSources)) {
      const grouped = compilePolicy(sources).groups.flatMap(({ nics }) => nics);
      const guarded = sources.nics.filter((nic) => mayNicHaveAclRules(nic, sources)).map(({ id }) => id);
      assert.deepEqual(guarded.toSorted(), grouped.toSorted());
    }
  });

  it('reports missing references, and treats an address set with an invalid entry as missing', () => {
    const acls = [
      buildAcl('shop/a', { ingress: { rules: [{ action: 'Drop', from: [{ addressSet: 'bad' }] }] } }),
    ];
    const addressSets = [buildAddressSet('shop/bad', ['10.0.0.1', '10.0.0.256'])];
    const sources = castSources({ acls, addressSets, networkAcls: ['base'], nicAcls: { db: ['a'] } });
    assert.deepEqual(compilePolicy(sources).problems, [
      'NetworkACL muster-system/base does not exist, so the NICs that use it drop all traffic',
      'NetworkAddressSet shop/bad is missing or not ready, so rule shop/a ingress 1 blocks all peers',
    ]);
  });

  it('blocks a NIC that has more rules than a member may load', () => {
    const ports = Array.from({ length: 20 }, (_, index) => ({ port: index + 1 }));
    const rules = Array.from({ length: 51 }, () => ({ action: 'Allow' as const, ports }));
    const sources = castSources({ acls: [buildAcl('ops/a', { instanceSelector: {}, egress: { rules } })] });
    const { groups, problems } = compilePolicy(sources);
    assert.deepEqual(groups[0]?.egress, [[{ action: 'Drop', isLogged: false, origin: 'too many rules' }]]);
    assert.match(problems.join(), /more than 1000 pairs/);
  });

  describe('with a tenant whose ACLs exceed the limits', () => {
    const modest = buildAcl('shop/a', { instanceSelector: {}, ingress: { defaultAction: 'Allow' } });
    const listClosed = ({ groups }: CompiledPolicy) =>
      groups.flatMap(({ nics, ingress }) => (ingress.at(-1)?.[0]?.origin === 'too many rules' ? nics : []));
    const times = <T>(length: number, build: (index: number) => T) =>
      Array.from({ length }, (_, index) => build(index));

    it("stops expanding the tenant's address sets, and blocks only its NICs", () => {
      const from = (rule: number) =>
        times(20, (peer) => ({
          ipBlock: { cidr: '::/0', except: times(20, (hole) => `${hole + 1}00::${rule}:${peer}/128`) },
        }));
      const rules = times(3, (rule) => ({ action: 'Allow' as const, from: from(rule) }));
      const greedy = buildAcl('other/a', { instanceSelector: {}, ingress: { rules } });
      const compiled = compilePolicy(castSources({ acls: [modest, greedy] }));
      assert.deepEqual(listClosed(compiled), ['rival']);
      assert([...compiled.sets.values()].flat().length < 53_000);
      assert.match(compiled.problems.join(), /^the ACLs of namespace other exceed[^,]*,[^,]*$/);
    }).timeout(60_000);

    it('does not multiply its rules by its NICs', () => {
      const rules = times(50, () => ({
        action: 'Allow' as const,
        ports: times(20, (port) => ({ port: port + 1 })),
      }));
      const own = times(99, (index) => buildAcl(`other/c${index}`, { ingress: {} }));
      const large = buildAcl('other/all', { instanceSelector: {}, ingress: { rules } });
      const sources = castSources({ acls: [modest, large, ...own] });
      const nics = own.map(({ metadata: { name } }) => ({
        id: name,
        instance: 'many',
        namespace: 'other',
        labels: {},
        acls: [name],
        addresses: [],
        otherAddresses: [],
      }));
      const closed = listClosed(compilePolicy(sources, [...nics, ...sources.nics]));
      assert.deepEqual([closed.length, closed.includes('web')], [90, false]);
    });
  });

  it('merges two tiers of rules into one list', () => {
    const rule = (action: 'Allow' | 'Drop', origin: string) => ({
      action,
      origin,
      isLogged: false,
      peers: [origin],
    });
    const flat = flattenTiers([
      [rule('Allow', 'a'), rule('Drop', 'b')],
      [rule('Drop', 'c'), rule('Allow', 'd')],
    ]);
    assert.deepEqual(
      flat.map(({ action, matches }) => `${action} ${matches.flatMap(({ peers }) => peers).join('')}`),
      ['Drop ac', 'Allow ad', 'Drop b'],
    );
  });

  const subnets: readonly (readonly [string[], string[], string[]])[] = [
    [['10.0.0.1', '10.0.0.0', '10.0.0.1/32'], [], ['10.0.0.0/31']],
    [['FD00::5/64', '10.0.0.9/8', '10.1.0.0/16'], [], ['10.0.0.0/8', 'fd00::/64']],
    [['0.0.0.0/0', '::/0'], [], ['0.0.0.0/0', '::/0']],
    [['10.0.0.0/29'], ['10.0.0.2', '10.0.0.6/31', '::/0'], ['10.0.0.0/31', '10.0.0.3/32', '10.0.0.4/31']],
    [['10.0.0.0/24'], ['10.0.0.0/8'], []],
    [['fe80::1%x', '10.0.0.0/33', '1.2.3', '1.2.3.4 }', ''], [], []],
  ];
  for (const [texts, except, want] of subnets) {
    it(`merges the subnets ${texts.join(' ')}, excluding ${except.join(' ') || 'nothing'}`, () => {
      assert.deepEqual(mergeSubnets(texts, except), want);
    });
  }
});

describe('api/policy/compile-policy: the defaults of a network', () => {
  it('take precedence over those of its ACLs, also in a direction that they omit', () => {
    const acls = [buildAcl('default/base', { ingress: {} })];
    const aclDefaults = { ingress: { action: 'Allow', log: true }, egress: { action: 'Drop' } } as const;
    const [group] = compilePolicy({
      ...castSources({ acls, networkAcls: ['default/base'] }),
      aclDefaults,
    }).groups;
    assert.deepEqual(
      [group?.ingress, group?.egress],
      [
        [[{ action: 'Allow', isLogged: true, origin: 'network ingress default' }]],
        [[{ action: 'Drop', isLogged: false, origin: 'network egress default' }]],
      ],
    );
  });

  it('fails closed for a stored block with a zone', () => {
    const evaluate = (action: 'Allow' | 'Drop', ipBlock: { cidr: string; except?: string[] }) => {
      const defaultAction = action === 'Drop' ? 'Allow' : 'Drop';
      const acls = [
        buildAcl('shop/a', {
          instanceSelector: {},
          ingress: { rules: [{ action, from: [{ ipBlock }] }], defaultAction },
        }),
      ];
      const packet = { source: 'fd77::7', destination: 'fd77::12', protocol: 'ping' } as const;
      return evaluatePacket(compilePolicy(castSources({ acls })), 'db', 'ingress', packet)[0]?.action;
    };
    assert.equal(evaluate('Drop', { cidr: 'fd77::%a/64' }), 'Drop');
    assert.equal(evaluate('Allow', { cidr: '::/0', except: ['fd77::%a/64'] }), 'Drop');
  });

  it('drops the traffic of only those NICs whose ACL cannot be compiled', () => {
    const open = { defaultAction: 'Allow' } as const;
    const acls = [
      buildAcl('shop/broken', { ingress: { ...open, rules: [null as never] } }),
      buildAcl('shop/sound', { instanceSelector: {}, ingress: open }),
    ];
    const compiled = compilePolicy(castSources({ acls, nicAcls: { db: ['broken'] } }));
    const packet = { source: 'fd77::7', destination: 'fd77::12', protocol: 'ping' } as const;
    assert.deepEqual(
      ['db', 'web'].map((nic) => evaluatePacket(compiled, nic, 'ingress', packet)[0]?.action),
      ['Drop', 'Allow'],
    );
  });
});
