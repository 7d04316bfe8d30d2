import assert from 'node:assert/strict';
import type { NetworkForward } from '../../../../src/api/generated/network-forward.ts';
import type { Network } from '../../../../src/api/generated/network.ts';
import { tracePacket, type Trace } from '../../../../src/api/trace/trace-packet.ts';
import { listTraceNics, type TraceNic, type TraceInputs } from '../../../../src/api/trace/trace-inputs.ts';
import { buildCondition, buildInstance, buildNetwork, buildProfile } from '../../../support/build-objects.ts';
import { addressOf, describeAclCases } from '../../../support/policy/acl-contract.ts';
import {
  buildAcl,
  buildForward,
  cast,
  castNetwork,
  castSources,
  outside,
  type Player,
  type PolicyObjects,
} from '../../../support/policy/cast.ts';

type Spec = Partial<Network['spec']>;
interface Setting extends Partial<PolicyObjects> {
  readonly lan?: Spec;
  /** Takes rival and watcher onto a network of their own. */
  readonly far?: Spec;
  readonly forwards?: readonly NetworkForward[];
  readonly nics?: Partial<TraceNic>;
}

const vxlan: Spec = { bridge: { mode: 'vxlan' } };
const ovn: Spec = { type: 'ovn', ovn: { uplink: 'up' } };

function buildWorld({ lan = vxlan, far, forwards = [], nics, ...objects }: Setting): TraceInputs {
  const status = {
    ipv4Address: castNetwork.ipv4,
    ipv6Address: castNetwork.ipv6,
    nodes: [{ name: 'n1', hwaddr: '', ipv4Address: '10.77.0.201' }],
    ovn: { uplink: 'up', ipv4Address: '192.0.2.7', ipv6Address: '2001:db8::7', gateways: ['n2'] },
  };
  const grants = [{ instances: ['*'], listenAddresses: ['203.0.113.0/24'] }];
  const own = buildNetwork('lan', {
    spec: { grants, acls: [...(objects.networkAcls ?? [])], ...lan },
    status,
  });
  const other = far === undefined ? own : buildNetwork('far', { spec: far, status });
  const sources = castSources({ acls: [], ...objects });
  return {
    ...sources,
    forwards,
    networks: [own, other],
    nics: sources.nics.map((nic) => ({
      ...nic,
      device: 'eth0',
      network: nic.namespace === 'shop' ? own : other,
      member: `n${cast[nic.id as Player].member}`,
      isRunning: true,
      isIsolated: false,
      ...nics,
    })),
  };
}

const endOf = (trace: Trace | undefined) => trace?.at(-1)?.end;

describe('api/trace/trace-packet', () => {
  for (const [name, lan] of [
    ['a joined bridge', vxlan],
    ['OVN', ovn],
  ] as const) {
    describe(`the table of ACLs on ${name}`, () => {
      let world: TraceInputs;
      describeAclCases(
        () => ({
          apply: (objects) => Promise.resolve(void (world = buildWorld({ ...objects, lan }))),
          probe({ from, family, protocol, port }, destination) {
            const end = endOf(
              tracePacket(world, { source: addressOf({ to: from, family }), destination, protocol, port })[0],
            );
            assert(end !== 'unreachable' && end !== 'arrived');
            return Promise.resolve(end ?? 'passes');
          },
        }),
        0,
      );
    });
  }

  const forward = (ready: readonly string[]): readonly NetworkForward[] => [
    {
      ...buildForward('shop/www', {
        network: 'lan',
        listenAddress: '203.0.113.1',
        ports: [{ port: 80, targetPort: 8000 }],
        targets: [{ instanceSelector: {} }],
      }),
      status: {
        conditions: [buildCondition('Accepted')],
        targets: ready.map((instance) => ({ instance, address: '', member: '' })),
      },
    },
  ];
  const allowing = (from: object, port = 80) => [
    buildAcl('shop/in', {
      instanceSelector: {},
      ingress: { rules: [{ action: 'Allow', from: [from], ports: [{ port }] }] },
    }),
  ];
  const db = cast.db.ipv4;
  const cache = cast.cache.ipv4;
  const vip = '203.0.113.1';
  const cases: readonly (readonly [string, Setting, Player | 'outside', string, RegExp])[] = [
    ['stays on a member', {}, 'web', db, /bridges it within n1\nshop\/db: receives it/],
    ['takes a tunnel', { lan: { bridge: { mode: 'gre' } } }, 'web', cache, /GRE tunnel from n1 to n2/],
    ['takes one of OVN', { lan: ovn }, 'web', cache, /sends it through an OVN tunnel from n1 to n2/],
    [
      'finds no way between standard bridges',
      { lan: {} },
      'web',
      cache,
      /bridge.mode=vxlan connects them \[unreachable\]$/,
    ],
    [
      'finds one by wire',
      { lan: { members: ['n1', 'n2'].map((name) => ({ name, externalInterfaces: ['e'] })) } },
      'web',
      cache,
      /external interfaces/,
    ],
    [
      'stops between isolated cards',
      { lan: {}, nics: { isIsolated: true } },
      'web',
      db,
      /isolated NICs \[dropped]$/,
    ],
    [
      'stops at one that does not run',
      { nics: { isRunning: false } },
      'web',
      db,
      /is not running \[unreachable]$/,
    ],
    [
      'stops at the router of a private OVN network',
      { lan: { ...ovn, namespaces: ['shop'] }, far: ovn },
      'rival',
      db,
      /router far: .*lan is private.*\[dropped]$/,
    ],
    ['stops at an address of nobody', {}, 'web', '10.77.0.99', /no NIC with the address.*\[unreachable\]$/],
    ['ends at the gateway', {}, 'web', '10.77.0.1', /as its gateway.*\[arrived]$/],
    [
      'stops who is not admitted',
      { lan: { namespaces: ['shop'] } },
      'rival',
      db,
      /not available to namespace other.*\[dropped\]$/,
    ],
    ['leaves by NAT', {}, 'web', outside.ipv4, /n1: routes it out from its own address \(NAT\)/],
    [
      'does not without routing',
      { lan: { ipv4: { routing: false } } },
      'web',
      outside.ipv4,
      /routing is off \[rejected]$/,
    ],
    [
      'leaves OVN by its gateway',
      { lan: ovn },
      'web',
      outside.ipv4,
      /uplink up on n2, from 192.0.2.7 \(NAT\)/,
    ],
    [
      'does not without an uplink',
      { lan: { type: 'ovn' } },
      'web',
      outside.ipv4,
      /no uplink.*\[unreachable]$/,
    ],
    [
      'stops at a private bridge',
      { lan: { namespaces: ['shop'] }, far: {} },
      'rival',
      db,
      /lan is private, and they are not peers \[rejected]$/,
    ],
    [
      'passes to its peer',
      { lan: { namespaces: ['shop'], peers: ['far'] }, far: { peers: ['lan'] } },
      'rival',
      db,
      /its peer lan[^]*receives it/,
    ],
    [
      'is judged by its own address where it is translated',
      { far: {}, acls: allowing({ ipBlock: { cidr: '10.77.0.21/32' } }) },
      'rival',
      db,
      /allowed: shop\/in ingress 1/,
    ],
    [
      'and by that of its member further on',
      { far: {}, acls: allowing({ ipBlock: { cidr: '10.77.0.201/32' } }) },
      'rival',
      cache,
      /allowed/,
    ],
    [
      'and by that of its router',
      { far: ovn, acls: allowing({ ipBlock: { cidr: '192.0.2.7/32' } }) },
      'rival',
      db,
      /allowed/,
    ],
    [
      'says what is missing',
      { networkAcls: ['nope'] },
      'web',
      db,
      /muster-system\/nope does not exist[^]*\[dropped]$/,
    ],
    [
      'follows a forward to each target, at its port',
      { forwards: forward(['db', 'cache']), acls: allowing({ ipBlock: { cidr: '0.0.0.0/0' } }, 8000) },
      'outside',
      vip,
      /to 10.77.0.13, port 8000[^]*cache: receives it[^]*to 10.77.0.12[^]*db: receives it/,
    ],
    [
      'follows one into a private network',
      { lan: { namespaces: ['shop'] }, far: {}, forwards: forward(['db']) },
      'rival',
      vip,
      /db: receives it/,
    ],
    [
      'stops at one without targets',
      { forwards: forward([]) },
      'outside',
      vip,
      /no ready target \[rejected\]$/,
    ],
  ];
  for (const [name, setting, from, destination, want] of cases) {
    it(name, () => {
      const traces = tracePacket(buildWorld(setting), {
        source: addressOf({ to: from, family: 4 }),
        destination,
        protocol: 'tcp',
        port: 80,
      });
      assert.match(
        traces
          .flat()
          .map(({ place, what, end }) => `${place}: ${what}${end ? ` [${end}]` : ''}`)
          .join('\n'),
        want,
      );
    });
  }

  it('finds the NICs of instances that are placed, also in their profiles', () => {
    const profile = buildProfile('default', {
      spec: { devices: { eth0: { type: 'nic', nic: { network: 'lan', acls: ['a'] } } } },
    });
    const addresses = ['lan', 'other'].map((network, index) => ({
      interface: 'eth0',
      family: 'inet' as const,
      address: `10.0.0.${index}`,
      network,
    }));
    const instances = [
      buildInstance('web', { status: { member: 'n1', addresses } }),
      buildInstance('waiting'),
    ];
    const nics = listTraceNics({
      instances,
      profiles: [profile],
      networks: [buildNetwork('lan')],
      ports: [],
    });
    assert.deepEqual(
      nics.map((nic) => [nic.instance, nic.acls, nic.addresses]),
      [['web', ['a'], ['10.0.0.0']]],
    );
  });
});
