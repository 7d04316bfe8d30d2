import assert from 'node:assert/strict';
import {
  findLoopbackClusterProblem,
  findMemberAddressProblem,
} from '../../../src/api/cluster/member-address.ts';

const resolved = new Map([
  ['leader', ['127.0.1.1']],
  ['alias', ['192.0.2.1']],
  ['far', ['192.0.2.9']],
]);

function judge(address: string, other: string): string {
  const others = [{ name: 'n1', address: other }];
  const facts = { others, resolved, subnets: ['192.0.2.1/24', '::1/128'], virtualAddress: '192.0.2.100:443' };
  return findMemberAddressProblem(address, facts) ?? findLoopbackClusterProblem(address, facts) ?? '';
}

describe("a member's address", () => {
  const usual = '192.0.2.1:8443';
  const refused: readonly (readonly [string, RegExp, string?])[] = [
    ['127.0.1.1:8443', /is a loopback address, unlike that of member n1/],
    ['127.0.1.1:8443', /loopback/, 'far:8443'],
    ['[::1]:8443', /loopback/],
    ['[::ffff:127.0.0.1]:8443', /loopback/],
    ['LocalHost:8443', /loopback/],
    ['leader:8443', /resolves to a loopback address/],
    ['169.254.3.4:8443', /link-local/],
    ['[fe80::1]:8443', /link-local/, '[fe80::2]:8443'],
    ['224.0.0.1:8443', /multicast/],
    ['[ff02::1]:8443', /multicast/],
    ['255.255.255.255:8443', /broadcast/],
    ['192.0.2.255:8443', /broadcast/],
    ['10.0.0.9:0', /between 1 and 65535/],
    ['10.0.0.9:99999', /between 1 and 65535/],
    ['999.1.1.1:8443', /not an IPv4 address/],
    ['0.0.0.0:8443', /wildcard/],
    ['[0:0::0]:8443', /wildcard/],
    ['192.0.2.100:8443', /virtual address/],
    ['alias:8443', /address of member n1/],
    ['[2001:DB8:0::1]:08443', /address of member n1/, '[2001:db8::1]:8443'],
    [usual, /n1 has the loopback address/, '127.0.0.1:8443'],
  ];
  for (const [address, want, other = usual] of refused)
    it(`refuses ${address} beside ${other}`, () => assert.match(judge(address, other), want));

  for (const [address, other] of [
    ['192.0.2.1:9443', usual],
    ['198.51.100.255:8443', usual],
    ['[2001:db8::1]:8443', usual],
    ['far:8443', usual],
    ['127.0.0.2:8443', '127.0.0.1:8443'],
    ['localhost:9443', '127.0.0.1:8443'],
    ['169.254.0.2:8443', '169.254.0.1:8443'],
    [usual, 'leader:8443'],
  ] as const)
    it(`accepts ${address} beside ${other}`, () => assert.equal(judge(address, other), ''));
});
