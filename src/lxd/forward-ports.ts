import type { NetworkForwardPort } from '../api/generated/network-forward.ts';
import { UsageError } from '../base/usage-error.ts';
import { formatRange, parseRange, withoutEmptyFields } from './acl-rule.ts';
import type { LxdConfigMap } from './lxd-objects.ts';
import { splitList } from './arguments/split-list.ts';

const maxPairs = 1_000;

/** Translates one entry of a forward's `ports`. LXD pairs the listen ports with as many target ports, or with one. */
export function readForwardPorts(entry: LxdConfigMap): readonly NetworkForwardPort[] {
  const { listen_port: listen = '', protocol, target_address: targetAddress, target_port: target } = entry;
  if (protocol !== 'tcp' && protocol !== 'udp')
    throw new UsageError('The protocol of a port must be tcp or udp');
  if (listen === '' || targetAddress === undefined)
    throw new UsageError('A port needs a listen_port and a target_address');
  const common = { protocol: protocol === 'tcp' ? 'TCP' : 'UDP', targetAddress } as const;
  const ranges = splitList(listen).map((text) => ({ ...common, ...parseRange(text) }));
  if (target === undefined || target === listen) return ranges;
  const targets = listPorts(target);
  if (targets.length === 1) return ranges.map((range) => ({ ...range, targetPort: targets[0] }));
  const ports = listPorts(listen);
  if (ports.length !== targets.length)
    throw new UsageError('A port needs one target port, or as many as it has listen ports');
  return ports.map((port, index) => ({ ...common, port, targetPort: targets[index] }));
}

export function formatForwardPort(port: NetworkForwardPort, usualTarget: string): LxdConfigMap {
  return withoutEmptyFields({
    protocol: (port.protocol ?? 'TCP').toLowerCase(),
    listen_port: formatRange(port),
    target_port: port.targetPort?.toString(),
    target_address: port.targetAddress ?? usualTarget,
  });
}

function listPorts(text: string): readonly number[] {
  const ranges = splitList(text)
    .map(parseRange)
    .map(({ port, endPort = port }) => ({ port, length: endPort - port + 1 }));
  if (
    ranges.some(({ length }) => length < 1) ||
    ranges.reduce((sum, { length }) => sum + length, 0) > maxPairs
  )
    throw new UsageError(`The ranges of "${text}" must rise, and have at most ${maxPairs} ports`);
  return ranges.flatMap(({ port, length }) => Array.from({ length }, (_, index) => port + index));
}
