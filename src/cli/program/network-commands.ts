import type { Command } from 'commander';
import { instanceCommandMs } from '../instance/shared/wait-for-instance.ts';
import { addListCommand, addNamespacedCommand, lazyClusterAction, maxTimeoutMs } from './flags.ts';
import { addPolicyCommands } from './network-policy-commands.ts';
import { acceptStdinDocument } from './input-hooks.ts';

const examples = `
  muster network create fabric bridge.mode=vxlan ipv6.address=auto
  muster launch busybox web --network fabric
  muster network list-leases fabric`;

/** Adds the `muster network` commands, which correspond to `lxc network`. */
export function addNetworkCommands(program: Command): void {
  const load = () => import('../network/networks.ts');
  const loadState = () => import('../network/state.ts');
  const network = program
    .command('network')
    .description('manage networks and network policies')
    .addHelpText('after', examples);
  addListCommand(network, 'list the networks').action(
    lazyClusterAction(async () => (await load()).listNetworks),
  );
  network
    .command('show <network>')
    .description('print a network as YAML')
    .action(lazyClusterAction(async () => (await load()).showNetwork));
  network
    .command('info <network>')
    .description("show a network's state and traffic counters on each member")
    .action(lazyClusterAction(async () => (await loadState()).printNetwork));
  network
    .command('list-leases <network>')
    .description('list the assigned addresses')
    .action(lazyClusterAction(async () => (await loadState()).listLeases));
  acceptStdinDocument('Network', network.command('create <name> [settings...]'))
    .description('create a network on every member; with bridge.mode=vxlan it spans them')
    .option('-t, --type <type>', 'network type, such as ovn or macvlan (default: "bridge")')
    .option('--target <member>', 'the member, for member-specific settings')
    .action(lazyClusterAction(async () => (await load()).createNetwork, instanceCommandMs));
  network
    .command('edit <network>')
    .description('edit a network in an editor, or from standard input')
    .option('--target <member>', "the member, for member-specific keys in LXD's form")
    .action(lazyClusterAction(async () => (await load()).editNetwork, maxTimeoutMs));
  network
    .command('get <network> <key>')
    .description('print a setting, or nothing if it has its default')
    .option('--target <member>', 'the member, for a member-specific setting')
    .action(lazyClusterAction(async () => (await load()).printSetting));
  network
    .command('set <network> <settings...>')
    .description('change a network, even while it is in use: KEY=VALUE')
    .option('--target <member>', 'the member, for member-specific settings')
    .action(lazyClusterAction(async () => (await load()).setNetwork, instanceCommandMs));
  network
    .command('unset <network> <key>')
    .description('reset a setting to its default')
    .option('--target <member>', 'the member, for a member-specific setting')
    .action(lazyClusterAction(async () => (await load()).unsetNetwork, instanceCommandMs));
  addNamespacedCommand(
    network,
    'attach <network> <instance> [device]',
    'add a NIC to an instance, even while it runs',
  ).action(lazyClusterAction(async () => (await load()).attachNetwork));
  addNamespacedCommand(
    network,
    'detach <network> <instance> [device]',
    'remove a NIC from an instance',
  ).action(lazyClusterAction(async () => (await load()).detachNetwork));
  network
    .command('delete <network>')
    .description('delete an unused network')
    .action(lazyClusterAction(async () => (await load()).deleteNetwork));
  addPolicyCommands(network);
}
