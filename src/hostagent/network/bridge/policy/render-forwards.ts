import type { CompiledForward } from '../../../../api/policy/forwards.ts';
import { canonicalSubnet } from '../../../../base/net/subnets.ts';
import type { NetworkSpec } from '../../driver.ts';
import type { NetworkPolicies } from '../../policies.ts';
import { familyOf, hook, matchPorts, ruleFor, type Chains } from '../../nft-words.ts';

/** A target sees its client's address, unless the reply would then bypass this member. */
export function renderForwards(
  { ipv4, ipv6 }: Pick<NetworkSpec, 'ipv4' | 'ipv6'>,
  { farNics, forwards }: NetworkPolicies,
): Chains {
  if (forwards.length === 0) return {};
  const masquerades = forwards.flatMap(({ listenAddress, targets }) => {
    const family = familyOf(listenAddress);
    const subnet = (family === 'ip' ? ipv4 : ipv6)?.address;
    const ours = `meta protocol ${family} ct original ${family} daddr ${listenAddress}`;
    const far = targets.filter(({ nic }) => farNics.has(nic)).map(({ address }) => address);
    return [
      ...(subnet === undefined ? [] : [`${ours} ${family} saddr ${canonicalSubnet(subnet)} masquerade`]),
      ...ruleFor(far, (set) => `${ours} ${family} daddr ${set} masquerade`),
    ];
  });
  return {
    translate_arriving: [hook('nat', 'prerouting', -100), 'jump translate'],
    translate_own: [hook('nat', 'output', -100), 'jump translate'],
    translate: forwards.flatMap(renderTranslation),
    translate_source: [hook('nat', 'postrouting', 99), 'ct status dnat jump lead_back'],
    lead_back: [...new Set(masquerades)],
  };
}

function renderTranslation({ listenAddress, ports, targets }: CompiledForward): readonly string[] {
  const family = familyOf(listenAddress);
  const match = `${family} daddr ${listenAddress}`;
  const spread = targets.map(({ address }, index) => `${index} : ${address}`).join(', ');
  const deed = (port?: number): string =>
    targets.length === 0
      ? 'reject'
      : `dnat ${family} to numgen random mod ${targets.length} map { ${spread} }${port === undefined ? '' : ` : ${port}`}`;
  return (
    ports?.map(
      ({ protocol, first, last, targetPort }) =>
        `${match} ${matchPorts(protocol, first, last)} ${deed(targetPort)}`,
    ) ?? [`${match} ${deed()}`]
  );
}
