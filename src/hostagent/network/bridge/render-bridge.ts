import { sha256Hex } from '../../../base/sha256-hex.ts';
import { hostWideComponentPrefix, type NetworkSpec, type NetworkComponent } from '../driver.ts';
import { buildDnsmasqConfig } from './dnsmasq-config.ts';
import { buildFirewall } from './firewall.ts';
import { describeLink, linkOf } from './link.ts';
import { buildTrunkRules } from './trunk-rules.ts';
import { renderTunnels } from './tunnels.ts';

export const bridgeComponentIds = {
  link: 'link',
  firewall: 'firewall',
  trunk: 'trunk',
  forwardIpv4: `${hostWideComponentPrefix}forward-ipv4`,
  forwardIpv6: `${hostWideComponentPrefix}forward-ipv6`,
  service: 'service',
} as const;

/** The text and digest of the forwarding piece of an address family. */
export const forwardingEnabledMarker = 'on';

/** The order matters: the service listens on the interface, and forwarding and tunnels follow the rules that guard them. */
export function renderBridge(spec: NetworkSpec, directory: string): readonly NetworkComponent[] {
  const link = describeLink(linkOf(spec));
  const sign = (id: string, build: typeof buildFirewall): NetworkComponent => {
    const digest = digestOf(build(spec, ''));
    return { id, text: build(spec, digest), digest };
  };
  const needs = [bridgeComponentIds.firewall, bridgeComponentIds.trunk];
  const forwarding = { text: forwardingEnabledMarker, digest: forwardingEnabledMarker, needs };
  const service = buildDnsmasqConfig(spec, directory);
  return [
    ...(spec.isJoined === true ? [sign(bridgeComponentIds.trunk, buildTrunkRules)] : []),
    { id: bridgeComponentIds.link, text: link, digest: digestOf(link), needs: [bridgeComponentIds.trunk] },
    sign(bridgeComponentIds.firewall, buildFirewall),
    ...renderTunnels(spec).map((tunnel) => ({ ...tunnel, needs })),
    ...(spec.ipv4 === undefined ? [] : [{ id: bridgeComponentIds.forwardIpv4, ...forwarding }]),
    ...(spec.ipv6 === undefined ? [] : [{ id: bridgeComponentIds.forwardIpv6, ...forwarding }]),
    ...(service === undefined
      ? []
      : [{ id: bridgeComponentIds.service, text: service, digest: digestOf(service), needs }]),
  ];
}

export function digestOf(text: string): string {
  return sha256Hex(text).slice(0, 16);
}
