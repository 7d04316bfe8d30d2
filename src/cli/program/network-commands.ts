import type { Command } from 'commander';
import { instanceCommandMs } from '../instances/wait-for-instance.ts';
import { doesInCluster, formatOption, namespaceOption, outputOption } from './flags.ts';
import { addPolicyCommands } from './network-policy-commands.ts';

const examples = `
  muster network create fabric bridge.mode=vxlan ipv6.address=auto
  muster launch busybox web --network fabric
  muster network list-leases fabric`;

/** `lxc network …`. */
export function addNetworkCommands(program: Command): void {
  const load = () => import('../commands/network/networks.ts');
  const loadState = () => import('../commands/network/network-state.ts');
  const network = program
    .command('network')
    .description('networks for instances, and what may pass on them')
    .addHelpText('after', examples);
  network
    .command('list')
    .alias('ls')
    .description('list the networks')
    .addOption(outputOption())
    .addOption(formatOption())
    .action(doesInCluster(async () => (await load()).listNetworks));
  network
    .command('show <network>')
    .description('print a network as YAML')
    .action(doesInCluster(async () => (await load()).showNetwork));
  network
    .command('info <network>')
    .description('show what each member has of a network, and what has passed')
    .action(doesInCluster(async () => (await loadState()).printNetwork));
  network
    .command('list-leases <network>')
    .description('list who has which address')
    .action(doesInCluster(async () => (await loadState()).listLeases));
  network
    .command('create <name> [settings...]')
    .description('make a network on every member; with bridge.mode=vxlan it is one over all of them')
    .option('-t, --type <type>', 'such as bridge, ovn or macvlan', 'bridge')
    .option('--target <member>', 'whose settings are meant, of those that differ by member')
    .action(doesInCluster(async () => (await load()).createNetwork, instanceCommandMs));
  network
    .command('get <network> <key>')
    .description('print a setting; nothing where it has its default')
    .option('--target <member>', 'whose setting is meant')
    .action(doesInCluster(async () => (await load()).printSetting));
  network
    .command('set <network> <settings...>')
    .description('change a network, also while it is used: KEY=VALUE')
    .option('--target <member>', 'whose settings are meant, of those that differ by member')
    .action(doesInCluster(async () => (await load()).setNetwork, instanceCommandMs));
  network
    .command('unset <network> <key>')
    .description('give a setting its default again')
    .option('--target <member>', 'whose setting is meant')
    .action(doesInCluster(async () => (await load()).unsetNetwork, instanceCommandMs));
  network
    .command('attach <network> <instance> [device]')
    .description('give an instance a further card, also while it runs')
    .addOption(namespaceOption())
    .action(doesInCluster(async () => (await load()).attachNetwork));
  network
    .command('detach <network> <instance> [device]')
    .description('take a card away from an instance')
    .addOption(namespaceOption())
    .action(doesInCluster(async () => (await load()).detachNetwork));
  network
    .command('delete <network>')
    .description('delete a network that nothing uses')
    .action(doesInCluster(async () => (await load()).deleteNetwork));
  addPolicyCommands(network);
}
