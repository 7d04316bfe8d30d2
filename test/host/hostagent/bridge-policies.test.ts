import assert from 'node:assert/strict';
import { eventually } from '../../support/eventually.ts';
import type { Party } from '../../support/policy/acl-cases.ts';
import { describeAclCases } from '../../support/policy/acl-contract.ts';
import { BridgeStage, served } from '../../support/policy/bridge-stage.ts';
import { buildAcl, buildAddressSet, cast, outside } from '../../support/policy/cast.ts';
import { probeBetween } from '../../support/policy/prober.ts';

const none = { acls: [] };
const app = (name: string) => ({ instanceSelector: { matchLabels: { app: name } } });
const onlyWeb = {
  acls: [
    buildAcl('shop/db', { ...app('db'), ingress: { rules: [{ action: 'Allow', from: [app('web')] }] } }),
  ],
};
const listen4 = '203.0.113.10';
const listen6 = '2001:db8:113::10';

for (const [title, memberCount] of [
  ['a standard bridge', 1],
  ['three bridges joined by VXLAN', 3],
] as const) {
  describe(`host: ACLs and forwards on ${title}`, function () {
    this.timeout(60_000);
    let stage: BridgeStage;
    // An ICMP error that is back before connect() returns counts only at the second try, a second later.
    const attempt = (from: Party | 'n1', address: string, port = 80, protocol: 'tcp' | 'udp' = 'tcp') =>
      stage.prober(from).attempt({ address, port, protocol, waitMs: 1_500 });
    /** Who answers and whom it sees, or else the fate. Each way is tried again where the machine was slow. */
    const expectAll = (
      rows:
        | readonly (readonly [...Parameters<typeof attempt>, RegExp])[]
        | readonly (readonly [Party | 'n1', string, RegExp])[],
    ) =>
      eventually('answers', 8_000, () =>
        Promise.all(
          rows.map(async (row) => {
            const { fate, answer } = await attempt(...(row.slice(0, -1) as Parameters<typeof attempt>));
            assert.match(answer ?? fate, row.at(-1) as RegExp, `${row.join(' ')}: ${answer ?? fate}`);
          }),
        ),
      );

    before(async () => {
      stage = new BridgeStage(memberCount);
      await stage.open();
      await stage.startProbers();
    });
    after(() => stage.close());

    it('starts no program for a network without policies', async () => {
      stage.programs.length = 0;
      await stage.apply({ acls: [buildAcl('nobody/all', { instanceSelector: {}, ingress: {} })] });
      assert.deepEqual(stage.programs, []);
    });

    describe('the table', () => {
      describeAclCases(
        () => ({
          apply: (objects) => stage.apply(objects),
          probe: ({ from, to, port, protocol }, address) =>
            probeBetween(stage.prober(from), stage.prober(to), { address, port, protocol }),
        }),
        8_000,
      );
    });

    describe('ACLs', () => {
      /** Sends datagrams to db from the place until the work is done; answers how many have arrived. */
      async function countLeaks(
        place: Party,
        address: string,
        work: () => Promise<void> | void,
      ): Promise<number> {
        stage.run(
          'db',
          `nft 'table inet count; delete table inet count; table inet count { chain seen { type filter hook prerouting priority 0; udp dport 7999 counter; }; }'`,
        );
        const pid = stage.run(
          place,
          `python3 -c '
import socket, time
s = socket.socket(socket.AF_INET6 if ":" in "${address}" else socket.AF_INET, socket.SOCK_DGRAM)
s.setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, 1)
s.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, b"" if "${place}" == "outside" else b"eth0")
end = time.time() + 30
s.sendto(b"", ("${address}", 7999))
import os
child = os.fork()
if child: print(child, flush=True); os._exit(0)
os.close(1); os.close(2)
while time.time() < end: s.sendto(b"", ("${address}", 7999)); time.sleep(0.0002)'`,
        );
        // Without it, the signal below would go to the whole process group.
        assert(Number(pid) > 1, `the sender printed "${pid}" instead of its PID`);
        try {
          await work();
        } finally {
          process.kill(Number(pid));
        }
        return Number(/packets (\d+)/.exec(stage.run('db', 'nft list table inet count'))?.[1]);
      }
      const arrives = async (place: Party, address: string) =>
        (await countLeaks(place, address, () => undefined)) > 0;

      it('lets nothing through a flush of the ruleset, nor through its repair by a new process', async () => {
        await stage.apply(onlyWeb);
        const member = `n${Math.min(cast.db.member, memberCount)}`;
        for (const place of ['rival', 'n1'] as const) {
          const leaks = await countLeaks(place, cast.db.ipv4, async () => {
            for (let round = 0; round < 3; round += 1) {
              stage.run(member, 'nft flush ruleset; sleep 0.2');
              stage.restartDrivers();
              await stage.putPolicies(onlyWeb);
            }
          });
          assert.equal(leaks, 0, place);
        }
        await stage.apply(onlyWeb);
        await expectAll([['web', cast.db.ipv4, /^db/]]);
      });

      it('filters broadcasts, multicasts and link-local addresses', async () => {
        await stage.apply(onlyWeb);
        for (const address of ['10.77.0.255', '255.255.255.255', 'ff02::1', cast.db.linkLocal])
          assert.deepEqual(
            [address, await arrives('web', address), await arrives('watcher', address)],
            [address, true, false],
          );
      });

      it('filters a frame that is sent to the NIC with another IP address', async () => {
        stage.run('rival', `ip neigh replace 10.77.0.99 lladdr ${cast.db.hwaddr} dev eth0`);
        stage.run('web', `ip neigh replace 10.77.0.99 lladdr ${cast.db.hwaddr} dev eth0`);
        assert.deepEqual(
          [await arrives('web', '10.77.0.99'), await arrives('rival', '10.77.0.99')],
          [true, false],
        );
      });

      it('lets no outside sender spoof an instance', async () => {
        stage.run('n1', 'echo 0 | tee /proc/sys/net/ipv4/conf/*/rp_filter');
        stage.run(
          'outside',
          `ip addr add ${cast.web.ipv4}/32 dev lo; ip route add ${cast.db.ipv4} via 198.51.100.1 src ${cast.web.ipv4}`,
        );
        try {
          assert.equal(await arrives('outside', cast.db.ipv4), false);
          await stage.apply(none);
          assert.equal(await arrives('outside', cast.db.ipv4), true);
        } finally {
          stage.run('outside', `ip addr delete ${cast.web.ipv4}/32 dev lo`);
        }
      });

      it('lets nothing through while rules and sets are updated', async () => {
        const version = (index: number) => ({
          addressSets: [buildAddressSet('shop/foes', [cast.rival.ipv4, `192.0.2.${index}`])],
          acls: [
            buildAcl(`shop/v${index}`, {
              ...app('db'),
              ingress: {
                defaultAction: 'Allow',
                rules: [{ action: 'Drop', from: [{ addressSet: 'foes' }] }],
              },
            }),
          ],
        });
        await stage.apply(version(0));
        const leaks = await countLeaks('rival', cast.db.ipv4, async () => {
          for (let index = 1; index <= 8; index += 1) await stage.putPolicies(version(index));
        });
        assert.equal(leaks, 0);
        assert.equal(stage.run('n1', 'nft list sets inet').match(/set peers_/g)?.length, 1);
      });

      it('blocks a sender as soon as it is no longer allowed', async () => {
        await stage.apply(onlyWeb);
        await countLeaks('web', cast.db.ipv4, async () => {
          await stage.apply({
            acls: [buildAcl('shop/db', { ...app('db'), ingress: { defaultAction: 'Drop' } })],
          });
          assert.equal(await countLeaks('rival', cast.db.ipv4, () => undefined), 0);
        });
      });

      it('filters traffic from the member too, but allows DNS and DHCP', async () => {
        await stage.apply({ acls: [buildAcl('shop/db', { ...app('db'), ingress: {}, egress: {} })] });
        await expectAll([
          ['n1', cast.db.ipv4, /rejected/],
          ['db', '10.77.0.1', /rejected/],
          ['db', 'fd77::1', /rejected/],
          ['web', '10.77.0.1', /^n1/],
        ]);
        assert.match(stage.run('db', 'busybox nslookup -type=a nobody.muster 10.77.0.1 || true'), /NXDOMAIN/);
        assert.match(
          stage.run('db', 'busybox udhcpc -i eth0 -fqn -t2 -T1 -s /bin/true 2>&1'),
          /lease of 10.77.0.12 /,
        );
      });

      it('fails closed when br_netfilter is switched off, and turns it on again', async () => {
        await stage.apply(onlyWeb);
        stage.run('n1', 'ip link set stage type bridge nf_call_iptables 0');
        await expectAll([
          ['rival', cast.db.ipv4, /dropped/],
          ['web', cast.db.ipv4, /dropped/],
          ['rival', cast.web.ipv4, /^web/],
        ]);
        stage.run('n1', 'nft delete table inet muster.stage_policy');
        await stage.apply(onlyWeb);
        await expectAll([
          ['rival', cast.db.ipv4, /rejected/],
          ['web', cast.db.ipv4, /^db/],
        ]);
      });

      it('removes the rules of a NIC that moves to another bridge', async () => {
        await stage.apply(onlyWeb);
        const { hwaddr } = cast.db;
        const onMember = (script: string) => stage.run(`n${Math.min(cast.db.member, memberCount)}`, script);
        onMember(
          'ip link add other up type bridge; ip addr add 10.78.0.1/24 dev other; ip link set db master other',
        );
        stage.run(
          'db',
          "nft 'table inet count; delete table inet count; table inet count { chain seen { type filter hook prerouting priority 0; ip daddr 10.78.0.2 counter; }; }'",
        );
        const isReached = (): boolean => {
          onMember(`ip neigh replace 10.78.0.2 lladdr ${hwaddr} dev other; ping -c1 -W0.2 10.78.0.2 || true`);
          return !stage.run('db', 'nft list table inet count').includes('packets 0 ');
        };
        try {
          assert.equal(isReached(), false);
          await stage.release('db');
          assert.equal(isReached(), true);
        } finally {
          onMember('ip link set db master stage; ip link delete other');
          await stage.apply(onlyWeb);
        }
      });

      it('remembers its NICs over a restart', async () => {
        stage.restartDrivers();
        await stage.putPolicies(onlyWeb);
        await expectAll([
          ['rival', cast.db.ipv4, /rejected/],
          ['web', cast.db.ipv4, /^db/],
        ]);
      });
    });

    describe('forwards', () => {
      const isFar = memberCount > 1;
      // A bridge with ACLs translates what stays within it in another place than one without.
      for (const [kind, objects] of [
        ['without', none],
        ['with', onlyWeb],
      ] as const) {
        it(`forwards to a target from outside, the member, its neighbors and itself, ${kind} ACLs on the bridge`, async () => {
          await stage.apply(objects, [served(listen4, ['web']), served(listen6, ['web'])]);
          await expectAll([
            ['outside', listen4, new RegExp(`^web ${outside.ipv4}$`)],
            ['outside', listen6, new RegExp(`^web ${outside.ipv6}$`)],
            ...(['n1', 'web', 'db', 'rival', 'watcher'] as const).flatMap((from) =>
              [listen4, listen6].map((to) => [from, to, /^web /] as const),
            ),
          ]);
        });
      }

      it('shares a listen address by port, and balances traffic across the ready targets', async () => {
        await stage.apply(none, [
          served(listen4, ['web', 'cache'], { ports: [{ port: 443, targetPort: 80 }] }),
          served(listen4, ['db'], { ports: [{ port: 8000, endPort: 8010, protocol: 'UDP' }] }),
          served(listen4, [], { ports: [{ port: 22 }] }),
        ]);
        await expectAll([
          ['outside', listen4, 8010, 'udp', /^db/],
          ['outside', listen4, 8011, 'udp', /dropped/],
          ['outside', listen4, 22, 'tcp', /rejected/],
        ]);
        const answers = await Promise.all(Array.from({ length: 40 }, () => attempt('outside', listen4, 443)));
        assert.deepEqual(
          [...new Set(answers.flatMap(({ answer }) => answer?.split(' ')[0] ?? []))].toSorted(),
          ['cache', 'web'],
        );
      });

      it('forwards a listed port to its own target, and all other ports to the default target', async () => {
        const ports = [{ port: 443, targetPort: 80, targetAddress: cast.db.ipv4 }];
        const both = served(listen4, ['web', 'db'], { ports, otherPorts: true });
        await stage.apply(none, [{ ...both, spec: { ...both.spec, targets: [{ instance: 'web' }] } }]);
        await expectAll([
          ['outside', listen4, 443, 'tcp', /^db/],
          ['outside', listen4, 22, 'tcp', /^web/],
        ]);
      });

      it(`applies the ACL of a target${isFar ? ' on another member' : ''} to the client`, async () => {
        const from = [{ ipBlock: { cidr: `${outside.ipv4}/32` } }, app('db')];
        const acls = [
          buildAcl('shop/cache', { ...app('cache'), ingress: { rules: [{ action: 'Allow', from }] } }),
        ];
        const ports = [{ port: 443, targetPort: 80 }];
        await stage.apply({ acls }, [
          served(listen4, ['cache'], { ports }),
          served(listen6, ['cache'], { ports }),
        ]);
        await expectAll([
          ['outside', listen4, 443, 'tcp', /^cache/],
          ['outside', listen6, 443, 'tcp', /rejected/],
          ['db', listen4, 443, 'tcp', /^cache/],
          ['db', listen6, 443, 'tcp', /^cache/],
          ['rival', listen4, 443, 'tcp', /rejected/],
          ['watcher', listen6, 443, 'tcp', /rejected/],
          ['n1', listen4, 443, 'tcp', /rejected/],
          ['n1', cast.cache.ipv4, 80, 'tcp', /rejected/],
        ]);
      });

      it('moves a UDP flow away from a target that was removed', async () => {
        const ask = (): string =>
          stage.run(
            'outside',
            `python3 -c '
import socket
s = socket.socket(type=socket.SOCK_DGRAM); s.bind(("", 40000)); s.settimeout(2)
s.sendto(b"", ("${listen4}", 80)); print(s.recv(99).decode())'`,
          );
        await stage.apply(none, [served(listen4, ['web'])]);
        assert.match(ask(), /^web/);
        await stage.apply(none, [served(listen4, ['db'])]);
        assert.match(ask(), /^db/);
      });

      it('leaves no rules behind after the last policy or the network is deleted', async () => {
        await stage.apply(onlyWeb, [served(listen4, ['web'])]);
        await stage.apply(none);
        assert.doesNotMatch(
          stage.run('n1', 'nft list tables; ip -d link show stage'),
          /_policy|nf_call_ip6?tables 1/,
        );
        await stage.apply(onlyWeb, [served(listen4, ['web'])]);
        stage.restartDrivers();
        await stage.deleteNetwork();
        assert.equal(stage.run('n1', 'nft list tables'), '');
      });
    });
  });
}
