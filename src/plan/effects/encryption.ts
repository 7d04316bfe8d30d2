import { networkSettings, wireGuardOverheadBytes } from '../../api/defaults.ts';
import type { Cluster } from '../../api/generated/cluster.ts';
import type { Network } from '../../api/generated/network.ts';
import { networks } from '../../api/generated/resources.ts';
import { findWireGuardPort } from '../../api/network/encryption.ts';
import { hasTunnels } from '../../api/network/network.ts';
import type { Scenario } from '../scenario.ts';

/** Records what a change of the Cluster's encryption does to the networks that have tunnels. */
export function forecastEncryptionChange(
  scenario: Scenario,
  after: Cluster,
  before: Cluster | undefined,
): void {
  const port = findWireGuardPort(after);
  if (port === findWireGuardPort(before)) return;
  const messages = scenario
    .viewAfter()
    .list(networks)
    .filter(hasTunnels)
    .map((network) => describeChange(network, port));
  if (messages.length > 0) scenario.note(after, { type: 'Stop', message: messages.join('; ') });
}

function describeChange(network: Network, wireGuardPort: number | undefined): string {
  const { metadata, spec, status } = network;
  const mtuOf = (one: Network): number => networkSettings(one).bridge.mtu;
  const from = mtuOf(network);
  const to = mtuOf({ ...network, status: { ...status, wireGuardPort } });
  const gap = `network ${metadata.name} is interrupted between members for a few seconds`;
  if (wireGuardPort === undefined) return `${gap}, and then carries clear text`;
  if (from !== to)
    return `${gap}, and its MTU changes from ${from} to ${to}, which a VM gets at its next start`;
  const isTooLarge = spec.bridge?.mtu !== undefined && status?.wireGuardPort === undefined;
  return isTooLarge
    ? `${gap}, and needs ${wireGuardOverheadBytes} more bytes for its bridge.mtu of ${from}`
    : gap;
}
