import { sha256Hex } from '../../../base/sha256-hex.ts';
import { hostPiece, type NetworkSpec, type Piece } from '../driver.ts';
import { buildDnsmasqConfig } from './dnsmasq-config.ts';
import { buildFirewall } from './firewall.ts';
import { describeLink, linkOf } from './link.ts';
import { buildTrunkRules } from './trunk-rules.ts';
import { renderTunnels } from './tunnels.ts';

export const pieceIds = {
  link: 'link',
  firewall: 'firewall',
  trunk: 'trunk',
  forwardIpv4: `${hostPiece}forward-ipv4`,
  forwardIpv6: `${hostPiece}forward-ipv6`,
  service: 'service',
} as const;

/** The text and digest of the forwarding piece of an address family. */
export const isForwarded = 'on';

/** The order matters: the service listens on the interface, and forwarding and tunnels follow the rules that guard them. */
export function renderBridge(spec: NetworkSpec, directory: string): readonly Piece[] {
  const link = describeLink(linkOf(spec));
  const sign = (id: string, build: typeof buildFirewall): Piece => {
    const digest = digestOf(build(spec, ''));
    return { id, text: build(spec, digest), digest };
  };
  const needs = [pieceIds.firewall, pieceIds.trunk];
  const forwarding = { text: isForwarded, digest: isForwarded, needs };
  const service = buildDnsmasqConfig(spec, directory);
  return [
    ...(spec.isJoined === true ? [sign(pieceIds.trunk, buildTrunkRules)] : []),
    { id: pieceIds.link, text: link, digest: digestOf(link), needs: [pieceIds.trunk] },
    sign(pieceIds.firewall, buildFirewall),
    ...renderTunnels(spec).map((tunnel) => ({ ...tunnel, needs })),
    ...(spec.ipv4 === undefined ? [] : [{ id: pieceIds.forwardIpv4, ...forwarding }]),
    ...(spec.ipv6 === undefined ? [] : [{ id: pieceIds.forwardIpv6, ...forwarding }]),
    ...(service === undefined
      ? []
      : [{ id: pieceIds.service, text: service, digest: digestOf(service), needs }]),
  ];
}

export function digestOf(text: string): string {
  return sha256Hex(text).slice(0, 16);
}
