import { runCommand, tryCommand } from '../../scripts/lab/run-command.ts';
import { describeNamespacePrefix } from '../../scripts/lab/spec.ts';
import type { TestCluster } from '../../test/support/cluster.ts';
import type { End } from './measure-path.ts';

/** What the kernel does without us. The namespaces go with those of the cluster. */
export async function buildPlainPaths(cluster: TestCluster) {
  const prefix = describeNamespacePrefix(cluster.lab.spec);
  const script = `
    for name in a b c d switch; do ip netns add $0$name; done
    ip -n $0a link add eth0 type veth peer name eth0 netns $0b
    ip -n $0switch link add br0 up type bridge
    for name in c d; do ip -n $0switch link add to-$name up master br0 type veth peer name eth0 netns $0$name; done
    n=0; for name in a b c d; do ip -n $0$name addr add 198.18.0.$((n += 1))/24 dev eth0; ip -n $0$name link set eth0 up; done`;
  await runCommand('sh', ['-ec', script, prefix]);
  // Parents of the members: `spare0`, and the bridge `their0`, each with a wire to the other member.
  const parents = `
    for wire in spare0 port0; do ip -n $0 link add $wire type veth peer name $wire netns $1; done
    for host in $0 $1; do ip -n $host link add their0 up type bridge; ip -n $host link set port0 master their0 up; done`;
  await runCommand('sh', ['-ec', parents, cluster.lab.member(1).namespace, cluster.lab.member(2).namespace]);
  const endIn = (namespace: string, address: string): End => ({
    address,
    runOurs: (...command) => tryCommand('nsenter', [`--net=/run/netns/${namespace}`, ...command]),
  });
  const plain = (name: string, number: number): End => endIn(prefix + name, `198.18.0.${number}`);
  const host = (number: number): End =>
    endIn(cluster.lab.member(number).namespace, cluster.lab.member(number).ipAddress);
  return {
    veth: [plain('a', 1), plain('b', 2)],
    bridge: [plain('c', 3), plain('d', 4)],
    wire: [host(1), host(2)],
    /** Pairs with one end on a bridge and one in a namespace, by one run of `ip`. */
    async plugMany(count: number): Promise<void> {
      const lines = Array.from(
        { length: count },
        (_, n) => `link add v${n} up master br0 type veth peer name v${n} netns ${prefix}a\n`,
      );
      await runCommand('ip', ['-n', `${prefix}switch`, '-batch', '-'], { input: lines.join('') });
    },
  } as const;
}
