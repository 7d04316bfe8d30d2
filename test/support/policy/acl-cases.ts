import { buildAcl, buildAddressSet, type Player, type PolicyObjects } from './cast.ts';

export type PredictedOutcome = 'dropped' | 'passes' | 'rejected';
export type Party = Player | 'outside';

/** `passes` means that the answer came back, too. */
export interface AclCase {
  readonly from: Party;
  readonly to: Party;
  readonly family: 4 | 6;
  readonly protocol: 'ping' | 'tcp' | 'udp';
  readonly port: number;
  readonly want: PredictedOutcome;
}

/** No scene gives the results of the one before it, so that nobody passes by being late. */
export interface AclScene extends PolicyObjects {
  readonly name: string;
  readonly cases: readonly AclCase[];
}

/** Everybody answers on these, by TCP and UDP. */
export const servedPorts = [22, 80, 5432, 7999, 8000, 8010, 8011];

type What = `${'tcp' | 'udp'}${'' | '6'}/${number}` | 'ping' | 'ping6';

function cases(...rows: readonly (readonly [Party, Party, What, PredictedOutcome])[]): readonly AclCase[] {
  return rows.map(([from, to, what, want]) => ({
    from,
    to,
    want,
    family: /^[a-z]+6/.test(what) ? 6 : 4,
    protocol: what.startsWith('ping') ? 'ping' : what.startsWith('tcp') ? 'tcp' : 'udp',
    port: Number(what.split('/')[1] ?? 0),
  }));
}

const app = (name: string) => ({ instanceSelector: { matchLabels: { app: name } } });
const team = (name: string) => ({ namespaceSelector: { matchLabels: { team: name } } });
const port = (number: number) => [{ port: number }];

export const aclScenes: readonly AclScene[] = [
  {
    name: 'ingress by label',
    acls: [
      buildAcl('shop/db', {
        ...app('db'),
        ingress: { rules: [{ action: 'Allow', from: [app('web'), app('cache')], ports: port(5432) }] },
      }),
    ],
    cases: cases(
      ['web', 'db', 'tcp/5432', 'passes'],
      ['web', 'db', 'tcp6/5432', 'passes'],
      ['cache', 'db', 'tcp/5432', 'passes'],
      ['cache', 'db', 'tcp6/5432', 'passes'],
      ['web', 'db', 'tcp/22', 'rejected'],
      ['cache', 'db', 'tcp6/22', 'rejected'],
      ['web', 'db', 'udp/5432', 'rejected'],
      ['cache', 'db', 'udp6/5432', 'rejected'],
      // It has the label, in another namespace.
      ['rival', 'db', 'tcp/5432', 'rejected'],
      ['outside', 'db', 'tcp/5432', 'rejected'],
      // Answers come in although nothing allows them.
      ['db', 'watcher', 'tcp/80', 'passes'],
      ['db', 'rival', 'udp6/80', 'passes'],
      ['db', 'outside', 'ping', 'passes'],
      ['rival', 'web', 'tcp/22', 'passes'],
    ),
  },
  {
    name: 'egress by address',
    acls: [
      buildAcl('shop/web', {
        ...app('web'),
        egress: {
          defaultAction: 'Drop',
          rules: [
            { action: 'Allow', to: [{ ipBlock: { cidr: '10.77.0.0/24', except: ['10.77.0.16/28'] } }] },
            { action: 'Allow', to: [{ ipBlock: { cidr: 'fd77::/64', except: ['fd77::12/128'] } }] },
            {
              action: 'Allow',
              to: [{ ipBlock: { cidr: '0.0.0.0/0', except: ['10.0.0.0/8'] } }],
              ports: port(80),
            },
            { action: 'Reject', ports: port(22) },
          ],
        },
      }),
    ],
    cases: cases(
      ['web', 'db', 'tcp/22', 'passes'],
      ['web', 'cache', 'udp/80', 'passes'],
      ['web', 'rival', 'tcp/80', 'dropped'],
      ['web', 'watcher', 'udp/80', 'dropped'],
      ['web', 'watcher', 'tcp/22', 'rejected'],
      ['web', 'db', 'tcp6/80', 'dropped'],
      ['web', 'watcher', 'tcp6/80', 'passes'],
      ['web', 'outside', 'tcp/80', 'passes'],
      ['web', 'outside', 'tcp/22', 'rejected'],
      ['web', 'outside', 'tcp6/80', 'dropped'],
      // Answers go out although nothing allows them.
      ['rival', 'web', 'tcp/80', 'passes'],
      ['watcher', 'web', 'udp/80', 'passes'],
      ['outside', 'web', 'tcp6/80', 'passes'],
    ),
  },
  {
    name: 'ranges, ICMP and the order of rules',
    acls: [
      buildAcl('shop/cache', {
        ...app('cache'),
        ingress: {
          defaultAction: 'Drop',
          logDefault: true,
          rules: [
            { action: 'Allow', from: [app('db')], ports: port(22), log: true },
            { action: 'Reject', ports: port(22) },
            { action: 'Allow', ports: [{ port: 8000, endPort: 8010 }, { port: 22 }, { protocol: 'UDP' }] },
            { action: 'Allow', from: [app('web')], ports: [{ protocol: 'ICMP', icmpType: 8, icmpCode: 0 }] },
            {
              action: 'Allow',
              from: [app('db')],
              ports: [{ protocol: 'ICMPv6' }, { protocol: 'ICMP', icmpType: 13 }],
            },
          ],
        },
      }),
    ],
    cases: cases(
      ['db', 'cache', 'tcp/22', 'passes'],
      ['web', 'cache', 'tcp/22', 'rejected'],
      ['web', 'cache', 'tcp/7999', 'dropped'],
      ['web', 'cache', 'tcp/8000', 'passes'],
      ['watcher', 'cache', 'tcp6/8010', 'passes'],
      ['watcher', 'cache', 'tcp6/8011', 'dropped'],
      ['rival', 'cache', 'udp/8011', 'passes'],
      ['web', 'cache', 'ping', 'passes'],
      ['web', 'cache', 'ping6', 'dropped'],
      ['db', 'cache', 'ping', 'dropped'],
      ['db', 'cache', 'ping6', 'passes'],
    ),
  },
  {
    name: 'address sets, namespaces and priorities',
    addressSets: [
      buildAddressSet('shop/office', ['198.51.100.0/24', '198.51.100.9', 'fd77::21']),
      buildAddressSet('shop/nobody', []),
      buildAddressSet('other/office', ['0.0.0.0/0', '::/0']),
    ],
    acls: [
      buildAcl('shop/all', {
        instanceSelector: {},
        ingress: {
          defaultAction: 'Allow',
          rules: [
            { action: 'Drop', from: [{ addressSet: 'nobody' }] },
            { action: 'Allow', from: [{ addressSet: 'office' }], ports: port(22) },
            { action: 'Allow', from: [team('ops'), { ...team('rivals'), ...app('db') }], ports: port(80) },
          ],
        },
      }),
      buildAcl('shop/named', { priority: 10, ingress: { rules: [{ action: 'Drop', from: [team('ops')] }] } }),
      buildAcl('shop/rest', { instanceSelector: {}, ingress: {} }),
    ],
    nicAcls: { db: ['named'] },
    cases: cases(
      ['outside', 'web', 'tcp/22', 'passes'],
      ['outside', 'web', 'tcp6/22', 'rejected'],
      ['rival', 'cache', 'tcp6/22', 'passes'],
      ['rival', 'web', 'tcp/22', 'rejected'],
      ['watcher', 'web', 'tcp/80', 'passes'],
      ['watcher', 'cache', 'tcp6/80', 'passes'],
      ['rival', 'web', 'tcp/80', 'rejected'],
      ['watcher', 'db', 'tcp/80', 'dropped'],
      ['web', 'rival', 'tcp/80', 'passes'],
    ),
  },
  {
    name: 'tenants that the network keeps apart',
    networkAcls: ['apart'],
    acls: [
      buildAcl('muster-system/apart', {
        ingress: {
          defaultAction: 'Drop',
          rules: [{ action: 'Allow', from: [{ instanceSelector: {} }, team('ops')] }],
        },
        egress: { defaultAction: 'Allow', rules: [{ action: 'Reject', ports: port(8000) }] },
      }),
      buildAcl('other/open', {
        instanceSelector: {},
        priority: 0,
        ingress: { rules: [{ action: 'Allow' }] },
        egress: { rules: [{ action: 'Allow' }] },
      }),
      buildAcl('shop/db', { ...app('db'), ingress: { rules: [{ action: 'Allow', ports: port(5432) }] } }),
    ],
    cases: cases(
      ['web', 'cache', 'tcp/80', 'passes'],
      ['cache', 'db', 'tcp6/5432', 'passes'],
      ['web', 'db', 'tcp/80', 'rejected'],
      ['rival', 'db', 'tcp/5432', 'dropped'],
      ['rival', 'cache', 'udp6/80', 'dropped'],
      ['rival', 'web', 'ping', 'dropped'],
      ['web', 'rival', 'tcp/80', 'dropped'],
      ['cache', 'rival', 'ping6', 'dropped'],
      ['watcher', 'rival', 'tcp/80', 'passes'],
      ['rival', 'outside', 'tcp/80', 'passes'],
      ['rival', 'outside', 'tcp/8000', 'rejected'],
    ),
  },
  {
    name: 'both ends, source ports and external peers, in an ACL of the default namespace',
    networkAcls: ['default/ends'],
    acls: [
      buildAcl('default/ends', {
        ingress: {
          rules: [
            { action: 'Allow', disabled: true },
            { action: 'Allow', from: [{ external: true }], ports: port(80) },
            {
              action: 'Allow',
              from: [{ ipRange: '10.77.0.11-10.77.0.13' }],
              localAddresses: ['10.77.0.20-10.77.0.21'],
            },
            { action: 'Allow', ports: port(8000), sourcePorts: [{ port: 1_024, endPort: 65_535 }] },
            { action: 'Allow', ports: port(22), sourcePorts: [{ port: 53 }] },
          ],
        },
        egress: { defaultAction: 'Allow', rules: [{ action: 'Reject', localAddresses: ['fd77::12'] }] },
      }),
    ],
    cases: cases(
      ['outside', 'db', 'tcp/80', 'passes'],
      ['outside', 'web', 'tcp6/80', 'passes'],
      ['web', 'db', 'tcp/80', 'rejected'],
      ['cache', 'rival', 'tcp/80', 'passes'],
      ['web', 'rival', 'tcp6/80', 'rejected'],
      ['watcher', 'rival', 'tcp/80', 'rejected'],
      ['web', 'db', 'tcp6/8000', 'passes'],
      ['web', 'db', 'tcp/22', 'rejected'],
      ['db', 'web', 'tcp/8000', 'passes'],
      ['db', 'web', 'tcp6/8000', 'rejected'],
    ),
  },
  {
    name: 'what is missing',
    nicAcls: { rival: ['nope'] },
    acls: [
      buildAcl('shop/nope', { ingress: { defaultAction: 'Allow' } }),
      buildAcl('shop/db', {
        ...app('db'),
        ingress: {
          rules: [
            { action: 'Drop', from: [{ addressSet: 'nope' }], ports: port(22) },
            { action: 'Allow', from: [{ addressSet: 'nope' }, app('web')] },
          ],
        },
      }),
    ],
    cases: cases(
      ['web', 'rival', 'tcp/80', 'dropped'],
      ['rival', 'cache', 'udp6/80', 'dropped'],
      ['web', 'db', 'tcp/22', 'dropped'],
      ['web', 'db', 'tcp/80', 'passes'],
      ['cache', 'db', 'tcp/80', 'rejected'],
    ),
  },
  {
    name: 'no ACL any more',
    acls: [],
    cases: cases(
      ['web', 'rival', 'tcp/80', 'passes'],
      ['cache', 'db', 'tcp6/80', 'passes'],
      ['outside', 'db', 'tcp/22', 'passes'],
    ),
  },
];
