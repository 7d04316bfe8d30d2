import { networkSettings, tunnelOverheadBytes } from '../../../api/defaults.ts';
import type { Cluster } from '../../../api/generated/cluster.ts';
import type { Network } from '../../../api/generated/network.ts';
import { findWireGuardPort } from '../../../api/network/encryption.ts';
import { wireGuardPrefix } from '../../shared/network-names.ts';
import { replaceTable } from '../../drift/nft-table.ts';

export const wireGuardTable = 'inet muster_wg';

export interface WireGuardSpec {
  /** This member's address inside the tunnels. */
  readonly address: string;
  readonly mtu: number;
  /** The configuration for `wg`, without the private key. */
  readonly config: string;
}

const ipv4HeaderBytes = 20;
const minMtu = 1_280;
// Keepalives also make a member that has restarted begin its WireGuard handshakes at once.
const keepaliveSeconds = 25;

/** Rules that block forwarding through WireGuard, because a peer would mistake forwarded traffic for this member's own. */
export const wireGuardRules = replaceTable(wireGuardTable, {
  forward: [
    'type filter hook forward priority filter; policy accept;',
    `iifname "${wireGuardPrefix}*" drop`,
    `oifname "${wireGuardPrefix}*" drop`,
  ],
});

/** Returns undefined if tunnels are not encrypted, or this member has no address yet. */
export function renderWireGuard(
  cluster: Cluster | undefined,
  networks: readonly Network[],
  memberName: string,
): WireGuardSpec | undefined {
  const port = findWireGuardPort(cluster);
  const all = cluster?.status?.wireGuardPeers ?? [];
  const own = all.find(({ member }) => member === memberName);
  if (port === undefined || own === undefined) return undefined;
  const peers = all.flatMap(({ address, endpoint, member, publicKey }) =>
    member === memberName || publicKey === undefined
      ? []
      : [
          '[Peer]',
          `PublicKey = ${publicKey}`,
          `AllowedIPs = ${address}/32`,
          `PersistentKeepalive = ${keepaliveSeconds}`,
          ...(endpoint === undefined
            ? []
            : [`Endpoint = ${endpoint.includes(':') ? `[${endpoint}]` : endpoint}:${port}`]),
        ],
  );
  // Keep the interface's MTU as small as the networks allow, because WireGuard pads packets up to its MTU.
  const sizes = networks.flatMap((network) => {
    const { mode, mtu } = networkSettings(network).bridge;
    const ownBytes = tunnelOverheadBytes[mode];
    return ownBytes === undefined ? [] : mtu + ownBytes + ipv4HeaderBytes;
  });
  return {
    address: own.address,
    mtu: Math.max(minMtu, ...sizes),
    config: [`ListenPort = ${port}`, ...peers, ''].join('\n'),
  };
}

/** Compares two configurations for `wg`. Endpoints are left out, because WireGuard follows a peer to its new address. */
export function isSameConfig(one: string, other: string): boolean {
  const normalize = (config: string): string =>
    config
      .split('[Peer]')
      .map((section) =>
        section
          .split('\n')
          .filter((line) => line !== '' && !line.startsWith('Endpoint'))
          .toSorted()
          .join(),
      )
      .toSorted()
      .join('\n');
  return normalize(one) === normalize(other);
}
