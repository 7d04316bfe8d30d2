import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import {
  findBridge,
  parseFirewallDigest,
  parseLinks,
} from '../../../../../src/hostagent/network/bridge/bridge-output.ts';
import { parseHostAddresses } from '../../../../../src/hostagent/member/host-facts.ts';
import { parseForwarding } from '../../../../../src/hostagent/network/forwarding.ts';

const fixture = (name: string): string =>
  readFileSync(new URL(`../../../../fixtures/${name}`, import.meta.url), 'utf8');
const details = fixture('iproute2-6.1/addr-show-details.json');
const links = parseLinks(details);
const uid = '6f1c2d3e-0000-4000-8000-000000000001';

describe('hostagent/network/bridge/bridge-output', () => {
  it('parses a Muster-managed interface with its ports', () => {
    assert.deepEqual(findBridge(links, 'muster0', uid, '00:16:3e:aa:bb:cc'), {
      ownerUid: uid,
      hwaddr: '00:16:3e:aa:bb:cc',
      mtu: 1_500,
      isUp: false, // made before bridges had a group
      addresses: ['10.99.1.1/24', 'fd42:1::1/64'],
      ports: ['mvabc'],
    });
  });

  it('reports who an interface belongs to', () => {
    const owners = ['foreign0', 'cutoff0', 'eth0'].map(
      (name) => findBridge(links, name, 'n9', '00:16:3e:01:02:03')?.ownerUid,
    );
    assert.deepEqual(owners, [undefined, 'n9', undefined]);
    assert.equal(findBridge(links, 'absent0', 'n9', ''), undefined);
  });

  it('reads the digest of the rules from a chain', () => {
    const chains = fixture('nftables-1.0.6/list-chains.json');
    assert.equal(parseFirewallDigest(chains, 'muster.muster0'), '361e6cd704f78ad4');
    assert.equal(parseFirewallDigest(chains, 'muster.muster1'), undefined);
  });

  it('parses whether IPv4 and IPv6 forwarding are enabled', () => {
    assert.deepEqual(parseForwarding(fixture('iproute2-6.1/netconf-show.json')), {
      forwardsIpv4: true,
      forwardsIpv6: false,
    });
  });
});

describe('hostagent/member/host-facts', () => {
  it('leaves out loopback and the bridges of our own networks', () => {
    const allUp = (JSON.parse(details) as readonly object[]).map((link) => ({ ...link, flags: ['UP'] }));
    assert.deepEqual(parseHostAddresses(JSON.stringify(allUp)), ['192.0.2.7']);
  });

  it('leaves out an interface that is switched off, but not one that has lost its carrier', () => {
    const link = (local: string, flags: readonly string[]) => ({
      flags,
      addr_info: [{ local, scope: 'global' }],
    });
    const links = [link('192.0.2.1', ['BROADCAST']), link('192.0.2.2', ['NO-CARRIER', 'UP'])];
    assert.deepEqual(parseHostAddresses(JSON.stringify(links)), ['192.0.2.2']);
  });
});
