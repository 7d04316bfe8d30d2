import assert from 'node:assert/strict';
import { networkSettings } from '../../../src/api/defaults.ts';
import type { NetworkBridge } from '../../../src/api/generated/network.ts';
import type { CommandRunner } from '../../../src/hostagent/exec/command.ts';
import { AllocationRegistry } from '../../../src/reconcilers/network/claims.ts';
import { tunnelMeshStep } from '../../../src/reconcilers/network/joined.ts';
import { buildMember, buildNetwork, runStep } from '../build-objects.ts';
import { eventually } from '../eventually.ts';
import { openBridgeLab, type BridgeLab } from '../host/bridge-lab.ts';

/** What holds however the bridges of three members are joined. `underlay` and a member's number are its address. */
export function describeJoinedBridge(
  commands: () => CommandRunner,
  mode: NonNullable<NetworkBridge['mode']>,
  underlay: string,
): void {
  describe(`bridges that are joined by ${mode} (${underlay}x)`, function () {
    this.bail(true);
    const numbers = [1, 2, 3];
    const members = numbers.map((number) => ({
      name: `m${number}`,
      ...(mode === 'external' ? { externalInterfaces: ['lan0'] } : { tunnelAddress: `${underlay}${number}` }),
    }));
    const network = buildNetwork('fabric', {
      uid: 'u1',
      spec: { bridge: { mode }, members },
      status: { ipv4Address: '10.9.0.1/24' },
    });
    let lab: BridgeLab;
    const listMade = () =>
      lab.run(
        'm1',
        "ip -brief link | cut -d' ' -f1 | grep -vE '^(ip6)?(gre|gretap|erspan|tnl)0@'; nft list tables",
      );
    let madeBefore = '';

    async function keepOn(count: number): Promise<void> {
      const listMembers = () => members.slice(0, count).map(({ name }) => buildMember(name));
      await runStep(tunnelMeshStep, network, {
        claims: new AllocationRegistry(),
        listMembers,
        listInstanceAddresses: () => [],
      });
      for (const host of lab.hosts.slice(0, count)) await host.keep(network);
    }
    const untilReaches = (from: string, to: string) =>
      eventually(`answer of ${to}`, 15_000, () => Promise.resolve(lab.run(from, `ping -c1 -W1 ${to}`)));

    before(() => {
      lab = openBridgeLab(commands(), numbers.length);
      madeBefore = listMade();
    });
    after(() => lab[Symbol.dispose]());

    it('passes full-MTU packets between all members, including one added later, without fragments or duplicates', async () => {
      await keepOn(2);
      await keepOn(3);
      for (const [index, host] of lab.hosts.entries()) {
        assert.deepEqual(await host.plan(network), []);
        const id = `c${index + 1}`;
        const ipv4Address = `10.9.0.1${index + 1}`;
        await host.plug(network, {
          id,
          ipv4Address,
          hwaddr: `00:16:3e:00:00:0${index + 1}`,
          isUnfiltered: false,
        });
        lab.run(id, `ip addr add ${ipv4Address}/24 dev eth0`);
      }
      const whole = `-Mdo -s${networkSettings(network).bridge.mtu - 28}`;
      for (const [from, to] of [
        [1, 2],
        [2, 3],
        [3, 1],
      ])
        await untilReaches(`c${from}`, `${whole} 10.9.0.1${to}`);
      assert.match(lab.run('m1', 'nstat -asz IpFragCreates Ip6FragCreates'), /^#kernel\n(\w+ +0 .*\n){2}$/);
      assert.equal(
        lab.run('c1', 'busybox arping -b -c1 -w2 -I eth0 10.9.0.13').match(/reply from/g)?.length,
        1,
      );
    });

    it("lets only the gateway on the NIC's own member answer", () => {
      const answers = lab.run('c2', 'busybox arping -b -c2 -w3 -I eth0 10.9.0.1').match(/(?<=\[).*(?=\])/g);
      assert.deepEqual([...new Set(answers)], [network.status.nodes?.[1]?.hwaddr]);
    });

    it('lets a member reach the instance NICs on other members', () => untilReaches('m1', '10.9.0.13'));

    it('removes the tunnel to a member that has left, and leaves nothing after the deletion', async () => {
      await keepOn(2);
      await untilReaches('c1', '10.9.0.12');
      if (mode !== 'external') assert.equal(lab.succeeds('c3', 'ping -c1 -W2 10.9.0.11'), false);
      lab.hosts[0]?.unplug('c1');
      await lab.hosts[0]?.remove(network);
      assert.equal(listMade(), madeBefore);
    });
  });
}
