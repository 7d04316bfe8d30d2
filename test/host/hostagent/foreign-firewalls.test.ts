import assert from 'node:assert/strict';
import { systemClock } from '../../../src/base/clock.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { createCommandBroker } from '../../../src/hostagent/exec/command-broker.ts';
import type { CommandRunner } from '../../../src/hostagent/exec/command.ts';
import { buildNetworkSpec } from '../../../src/hostagent/network/build-network-spec.ts';
import { createBlockingFirewallFinder } from '../../../src/hostagent/network/foreign/foreign-firewalls.ts';
import { neverAborted as signal } from '../../support/build-objects.ts';
import { buildNetwork } from '../../support/host/parent-lab.ts';
import { createTestHost, type TestHost } from '../../support/host/test-host.ts';

const network = buildNetworkSpec(
  { ...buildNetwork('lan0', { type: 'bridge' }), status: { ipv4Address: '10.5.0.1/24' } },
  'm1',
);

const docker = (iptables: string): string => `${iptables} -P FORWARD DROP; ${iptables} -N DOCKER-USER
  ${iptables} -A DOCKER-USER -j RETURN; ${iptables} -A FORWARD -j DOCKER-USER
  ${iptables} -A FORWARD -o docker0 -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
  ${iptables} -A FORWARD -i docker0 ! -o docker0 -j ACCEPT`;
const nft = (text: string): string => `nft -f - <<'END'\n${text}\nEND`;
const zones = (dispatch: string): string =>
  nft(`table inet firewalld {
    chain trusted { accept; }
    chain public { tcp dport 22 accept; }
    chain zones { ${dispatch} goto public; }
    chain filter_INPUT { type filter hook input priority 10; ct state { established, related } accept; jump zones; reject; }
    chain filter_FORWARD { type filter hook forward priority 10; ct status dnat accept; jump zones; reject; }
  }`);

/** Rules in the form that each of these programs gives them. */
const cases: readonly (readonly [name: string, script: string, said?: RegExp])[] = [
  ['no rules', 'true'],
  ['Docker', docker('iptables-nft'), /^Docker drops the routed traffic .* iptables -I DOCKER-USER -i lan0/],
  [
    'Docker on iptables-legacy',
    docker('iptables-legacy'),
    /^Docker drops .* iptables-legacy -I DOCKER-USER -o lan0/,
  ],
  [
    'a last rule that rejects',
    'iptables-nft -A INPUT -p udp --dport 67 -j ACCEPT; iptables-nft -A INPUT -j REJECT',
    /drops DNS of/,
  ],
  [
    'iptables-legacy with a comment',
    'iptables-legacy -P INPUT DROP; iptables-legacy -A INPUT -i lan+ -p udp --dport 50:60 -m comment --comment "a -j DROP" -j ACCEPT',
    /iptables-legacy -S\) drops DHCP of/,
  ],
  [
    'ufw',
    `iptables-nft -P INPUT DROP; iptables-nft -P FORWARD DROP; iptables-nft -N ufw-before-input
    iptables-nft -A INPUT -j ufw-before-input; iptables-nft -A ufw-before-input -i lo -j ACCEPT`,
    /^ufw drops DHCP, DNS, the routed traffic .* ufw allow in on lan0; ufw route allow in on lan0/,
  ],
  ...['iptables-nft', 'iptables-legacy'].map(
    (iptables) =>
      [
        `a chain of ${iptables} that drops what is not local, as ufw has one`,
        `${iptables} -N odd; ${iptables} -A odd -m addrtype --dst-type LOCAL -j RETURN; ${iptables} -A odd -j DROP; ${iptables} -A INPUT -j odd`,
      ] as const,
  ),
  ['firewalld', zones(''), /^firewalld drops .*--zone=trusted --change-interface=lan0/],
  ['firewalld that trusts the bridge', zones('iifname "lan0" goto trusted;')],
  [
    'firewalld that trusts it by a map',
    zones('iifname vmap { "eth0" : goto public, "lan0" : goto trusted };'),
  ],
  [
    'a table of the host’s own',
    nft(`table inet wall {
      chain in { type filter hook input priority 0; policy drop; udp dport { 53, 67 } accept; }
      chain through { type filter hook forward priority 0; policy drop; iifname "other0" accept; }
    }`),
    /drops the routed traffic .* nft insert rule inet wall through iifname lan0 accept/,
  ],
  ['a family that the network lacks', 'ip6tables-nft -P FORWARD DROP'],
  [
    'rules that drop only some',
    'iptables-nft -A FORWARD -s 192.0.2.1 -j DROP; iptables-legacy -A INPUT -p tcp -j DROP',
  ],
];

describe('host: third-party firewalls', function () {
  this.timeout(30_000);
  let broker: ReturnType<typeof createCommandBroker>;
  let host: TestHost;
  const look = () => createBlockingFirewallFinder(host.inside(broker), systemClock)(network, signal);

  before(async () => {
    broker = createCommandBroker(silentLogger);
    host = await createTestHost('walls');
  });

  afterEach(() => {
    const legacy = ['-F', '-X', '-P INPUT ACCEPT', '-P FORWARD ACCEPT'].map(
      (words) => `iptables-legacy ${words}`,
    );
    host.run('sh', '-ec', ['nft flush ruleset', ...legacy].join(';'));
  });

  after(() => {
    broker.close();
    host.dispose();
  });

  for (const [name, script, wanted] of cases) {
    it(`${name}: ${wanted === undefined ? 'says nothing' : 'says what is dropped, and what helps'}`, async () => {
      host.run('sh', '-ec', script);
      const said = (await look()) ?? '';
      assert.match(said, wanted ?? /^$/);
      const remedy = /at each boot run: (.*)/.exec(said)?.[1];
      if (remedy === undefined) return;
      host.run('sh', '-ec', remedy.replaceAll('iptables ', 'iptables-nft '));
      assert.equal(await look(), undefined);
    });
  }

  it('names the closed ports of a tunnel, unless a rule accepts them by address', async () => {
    const tunnel = {
      id: 7,
      port: 4_789,
      protocol: 'vxlan',
      local: '169.254.113.1',
      remotes: ['169.254.113.2'],
      outerRemotes: ['192.0.2.2'],
    } as const;
    const check = async (rule: string) => {
      host.run('nft', `add rule inet host input ${rule} accept`);
      return (
        (await createBlockingFirewallFinder(host.inside(broker), systemClock)(
          { ...network, tunnel },
          signal,
        )) ?? ''
      );
    };
    host.run('nft', 'table inet host { chain input { type filter hook input priority 0; policy drop; }; }');
    assert.match(await check('iifname lan0'), /allow UDP port 51821 and 4789 from/);
    assert.match(await check('ip saddr 192.0.2.0/24 udp dport 51821'), /allow UDP port 4789 from/);
    assert.equal(await check('iifname "muster_wg*"'), '');
  });

  it('reads the ruleset once for many checks', async () => {
    let count = 0;
    const counting: CommandRunner = {
      run(...args) {
        count += 1;
        return host.inside(broker).run(...args);
      },
    };
    const find = createBlockingFirewallFinder(counting, systemClock);
    await find(network, signal);
    const first = count;
    await find(network, signal);
    assert.equal(count, first);
  });
});
