import assert from 'node:assert/strict';
import { parseForwardPort, parseTarget } from '../../../src/cli/network/policies.ts';
import { readAclRule } from '../../../src/lxd/acl-rule.ts';
import { readKeyValues } from '../../../src/lxd/arguments/key-values.ts';

const parseRule = (direction: 'egress' | 'ingress', words: readonly string[]) =>
  readAclRule(direction, readKeyValues(words));

describe('cli/policy-words', () => {
  it("parses an ACL rule written with LXD's keys", () => {
    const words = [
      'action=allow',
      'source=10.0.0.1,fd00::/8,$office,app=web,*,@internal',
      'destination_port=80,8000-8010',
      'state=logged',
    ];
    assert.deepEqual(parseRule('ingress', words), {
      action: 'Allow',
      from: [
        ...['10.0.0.1/32', 'fd00::/8'].map((cidr) => ({ ipBlock: { cidr } })),
        { addressSet: 'office' },
        { instanceSelector: { matchLabels: { app: 'web' } } },
        { instanceSelector: {} },
        { namespaceSelector: {} },
      ],
      ports: [
        { protocol: 'TCP', port: 80 },
        { protocol: 'TCP', port: 8000, endPort: 8010 },
      ],
      log: true,
    });
    assert.deepEqual(
      parseRule('egress', ['action=drop', 'destination=::1', 'protocol=icmp6', 'icmp_type=128']),
      {
        action: 'Drop',
        to: [{ ipBlock: { cidr: '::1/128' } }],
        ports: [{ protocol: 'ICMPv6', icmpType: 128 }],
      },
    );
  });

  const refusals = [
    ['source=10.0.0.1', /an action must be one of allow, drop, reject/],
    ['action=allow destination=@internal', /not valid for the instance's own end/],
    ['action=allow port=1', /has no "port"/],
    ['action=allow source=web', /"web" is not a valid source or destination/],
    ['action=allow source=', /empty item/],
    ['action=allow destination_port=http', /is not a port/],
    ['action=allow protocol=icmp4 icmp_type=echo', /must be a number/],
    ['action=allow state=off', /one of enabled, logged, disabled/],
  ] as const;
  for (const [line, want] of refusals) {
    it(`refuses ${line}`, () => {
      assert.throws(() => parseRule('ingress', line.split(' ')), want);
    });
  }

  it('reads ports and targets of a forward', () => {
    assert.deepEqual(['443:8443', '53-54/udp'].map(parseForwardPort), [
      { port: 443, targetPort: 8443 },
      { port: 53, endPort: 54, protocol: 'UDP' },
    ]);
    assert.deepEqual(['web', 'fd00::1', 'a=b'].map(parseTarget), [
      { instance: 'web' },
      { address: 'fd00::1' },
      { instanceSelector: { matchLabels: { a: 'b' } } },
    ]);
  });
});
