import { isIP } from 'node:net';
import { namespaces } from '../../api/builtin.ts';
import * as kinds from '../../api/generated/resources.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import type { Packet } from '../../api/policy/evaluate-packet.ts';
import { keyOf, type Resource } from '../../api/resource.ts';
import { tracePacket } from '../../api/trace/trace-packet.ts';
import { listTraceNics, type TraceNic, type TraceInputs } from '../../api/trace/trace-inputs.ts';
import { formatTable } from '../../base/format-table.ts';
import { canonicalIp } from '../../base/net/canonical-ip.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { UsageError } from '../../base/usage-error.ts';

/** Exits with 1 unless the packet arrives on every path. */
export async function printPacketTrace(
  connection: ClusterConnection,
  from: string,
  to: string,
  port: string | undefined,
  { ipv6 = false }: { readonly ipv6?: boolean },
): Promise<void> {
  const service = parseService(port);
  const world = await readWorld(connection);
  const family = [from, to].map((word) => isIP(word)).find((one) => one !== 0) ?? (ipv6 ? 6 : 4);
  const endsOf = (word: string) => findEnds(world, word, connection.namespace, family);
  const receivers = endsOf(to);
  const pairs = endsOf(from).flatMap((sender) => receivers.map((receiver) => ({ sender, receiver })));
  // Among several NICs, prefer a pair that shares a network.
  const near = pairs.filter(({ sender, receiver }) => sender.nic?.network === receiver.nic?.network);
  const traces = [...near, ...pairs].slice(0, 1).flatMap(({ sender, receiver }) => {
    const packet = { ...service, source: sender.address, destination: receiver.address };
    return tracePacket(world, packet, { from: sender.nic, to: receiver.nic });
  });
  const ends = traces.map((steps) => steps.at(-1)?.end ?? 'arrived');
  const verdicts = {
    arrived: 'It arrives.',
    dropped: 'The packet is dropped.',
    rejected: 'The packet is rejected.',
    unreachable: 'The packet does not reach its destination.',
  };
  const texts = traces.map((steps, index) => {
    const table = formatTable(
      ['WHERE', 'WHAT'],
      steps.map(({ place, what }) => [place, what]),
    );
    const end = ends[index] ?? 'arrived';
    const leaves = end === 'arrived' && steps.at(-1)?.place === 'outside';
    return `${table.trimEnd()}\n${leaves ? 'Muster does not block the packet.' : verdicts[end]}`;
  });
  console.log(texts.join('\n\n'));
  if (ends.some((end) => end !== 'arrived')) process.exitCode = 1;
}

function parseService(word: string | undefined): Pick<Packet, 'port' | 'protocol'> {
  if (word === undefined) return { protocol: 'ping' };
  const [, port, protocol = 'tcp'] = /^([1-9]\d{0,4})(?:\/(tcp|udp))?$/.exec(word) ?? [];
  if (!(Number(port) <= 65_535))
    throw new UsageError(`"${word}" is not a port: write 443 or 53/udp, or nothing for a ping`);
  return { protocol: protocol === 'udp' ? 'udp' : 'tcp', port: Number(port) };
}

function findEnds(
  { nics }: TraceInputs,
  word: string,
  namespace: string,
  family: number,
): readonly { readonly nic?: TraceNic; readonly address: string }[] {
  if (isIP(word) === family) return [{ address: canonicalIp(word) }];
  if (isIP(word) !== 0) throw new UsageError('the two addresses are of different families');
  const key = word.includes('/') ? word : `${namespace}/${word}`;
  const own = nics.filter((nic) => `${nic.namespace}/${nic.instance}` === key);
  if (own.length === 0)
    throw new UsageError(`"${word}" is neither an address nor a placed instance with a NIC`);
  const ends = own.flatMap((nic) =>
    nic.addresses.filter((one) => isIP(one) === family).map((address) => ({ nic, address })),
  );
  if (ends.length === 0)
    throw new UsageError(
      `${key} has no IPv${family} address; check that it is running and that its network has a subnet of that family`,
    );
  return ends;
}

async function readWorld({ clusterApi, signal }: ClusterConnection): Promise<TraceInputs> {
  const list = async <T extends KubernetesObject>(resource: Resource<T>) =>
    (await clusterApi.list(resource, {}, signal)).items;
  const [instances, profiles, networks, ports, acls, sets, forwards, spaces] = await Promise.all([
    list(kinds.instances),
    list(kinds.profiles),
    list(kinds.networks),
    list(kinds.networkPorts),
    list(kinds.networkACLs),
    list(kinds.networkAddressSets),
    list(kinds.networkForwards),
    list(namespaces),
  ]);
  return {
    acls,
    forwards,
    networks,
    nics: listTraceNics({ instances, networks, ports, profiles }),
    getAddressSet: (namespace, name) => sets.find((set) => keyOf(set) === `${namespace}/${name}`),
    getNamespaceLabels: (name) => spaces.find(({ metadata }) => metadata.name === name)?.metadata.labels,
  };
}
