import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';

import { startTestCluster, type TestCluster } from '../../test/support/cluster.ts';
import { applyImage } from '../../test/support/workloads/instances.ts';
import { applyNetwork, launchGuests } from '../../test/support/workloads/networks.ts';
import { medianOf } from '../kit/latencies.ts';
import { formatFigure, formatMarkdownTable } from '../kit/markdown-table.ts';
import { measurePath, type End } from './measure-path.ts';

const wanted = 0.85;

/** Returns the section on encrypted tunnels. It has a cluster of its own, because encryption excludes OVN. */
export async function measureEncryption(rounds: number, seconds: number): Promise<string> {
  const cluster = await startTestCluster({ name: 'bwg', members: 2 });
  await using _ = { [Symbol.asyncDispose]: () => cluster.remove() };
  await applyImage(cluster);
  await cluster.kubectl([
    'patch',
    'cluster',
    'cluster',
    '--type=merge',
    '-p',
    '{"spec":{"tunnelEncryption":"wireguard"}}',
  ]);
  await applyNetwork(cluster, 'fabric', { type: 'bridge', bridge: { mode: 'vxlan' } });
  const nic = { network: 'fabric' };
  const guests = await launchGuests(cluster, [
    { name: 'near', member: 'n1', nic },
    { name: 'far', member: 'n2', nic },
  ]);
  const { ends, kind } = await buildPlainWireGuard(cluster);
  const paths = [ends, guests] as const;
  const samples: [number[], number[]] = [[], []];
  for (let round = 0; round < rounds; round += 1)
    for (const [index, [from, to]] of paths.entries())
      samples[index]?.push((await measurePath(from, to, seconds)).megabits);
  const [plain = NaN, ours = NaN] = samples.map((one) => medianOf(one));
  if (ours / plain < wanted) process.exitCode = 1;
  const rows = [
    ['plain WireGuard, between the hosts', formatFigure(plain), '', ''],
    ['bridge, vxlan, between containers', formatFigure(ours), (ours / plain).toFixed(2), String(wanted)],
  ];
  return `## Encrypted tunnels

Both paths use ${kind}. One TCP stream for ${seconds} s; the median of ${rounds} rounds, taken in turns. The command exits with 1 if it misses the wanted ratio.

${formatMarkdownTable(['', 'Mbit/s', '÷ plain', 'wanted'], rows)}
`;
}

async function buildPlainWireGuard(cluster: TestCluster) {
  const run = async (index: number, script: string): Promise<string> => {
    const { code, stderr, stdout } = await cluster.onHost(cluster.lab.member(index), ['sh', '-ec', script]);
    assert.equal(code, 0, stderr);
    return stdout.trim();
  };
  const keyFile = (index: number): string => path.join(cluster.directory, `plain${index}.key`);
  for (const index of [1, 2]) await writeFile(keyFile(index), randomBytes(32).toString('base64'));
  let kind = '';
  for (const [own, other] of [
    [1, 2],
    [2, 1],
  ] as const) {
    const name = `bwgplain${own}`;
    kind = await run(
      own,
      `if ip link add ${name} type wireguard; then echo "the kernel's WireGuard"; else wireguard-go ${name} >&2; echo wireguard-go; fi
      wg set ${name} listen-port 51820 private-key ${keyFile(own)} peer "$(wg pubkey <${keyFile(other)})" \\
        endpoint ${cluster.lab.member(other).ipAddress}:51820 allowed-ips 198.18.4.${other}/32
      ip addr add 198.18.4.${own}/24 dev ${name}; ip link set ${name} mtu 1440 up`,
    );
  }
  const endOf = (index: number): End => ({
    address: `198.18.4.${index}`,
    runOurs: (...command) => cluster.onHost(cluster.lab.member(index), command),
  });
  return { ends: [endOf(1), endOf(2)] as const, kind };
}
