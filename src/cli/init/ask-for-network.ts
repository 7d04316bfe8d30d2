import { ipv4SubnetForm, readIPv4Subnet } from '../../lxd/read-ipv4-subnet.ts';
import type { HostDefaults } from './addresses.ts';
import type { Prompter } from './prompter.ts';
import { findUnderlayProblem } from './fan-keys.ts';
import type { PreseedNetwork } from './preseed.ts';
import type { HostSurvey } from './survey-host.ts';

export interface NetworkAnswers {
  readonly networks: readonly PreseedNetwork[];
  /** The NIC of the "default" profile, if it is not on "musterbr0". */
  readonly nic?: Readonly<Record<string, string>>;
}

/** Asks LXD's questions about the instances' network. */
export async function askForNetwork(
  asker: Prompter,
  survey: HostSurvey,
  host: HostDefaults,
): Promise<NetworkAnswers> {
  const { interfaces, hasFanKernel } = survey;
  if (await asker.yesNo('Would you like to use an existing bridge or host interface?', false)) {
    const parent = await asker.text('Name of the existing bridge or host interface', {
      check: (name) =>
        interfaces.has(name)
          ? undefined
          : `this host has no ${name}; it has ${[...interfaces.keys()].join(', ')}`,
    });
    const nictype = interfaces.get(parent) === 'bridge' ? 'bridged' : 'macvlan';
    return { networks: [], nic: { type: 'nic', name: 'eth0', nictype, parent } };
  }
  if (await asker.yesNo('Would you like to create a new Fan overlay network?', hasFanKernel)) {
    const underlay = await asker.text('What subnet should be used as the Fan underlay?', {
      byDefault: 'auto',
      check: (subnet) => findUnderlayProblem(subnet, host),
    });
    const config = { 'bridge.mode': 'fan', 'fan.underlay_subnet': underlay };
    return {
      networks: [{ name: 'musterfan0', type: 'bridge', config }],
      nic: { type: 'nic', name: 'eth0', network: 'musterfan0' },
    };
  }
  const address = await asker.text(
    'What IPv4 subnet should the bridge "musterbr0" have (CIDR of the gateway, "auto" or "none")?',
    {
      byDefault: 'auto',
      check: (text) => (readIPv4Subnet(text) === undefined ? `write ${ipv4SubnetForm}` : undefined),
    },
  );
  return { networks: [{ name: 'musterbr0', type: 'bridge', config: { 'ipv4.address': address } }] };
}
