import type { Command } from 'commander';
import { lazyAction, lazyClusterAction, listOption, maxTimeoutMs, noSizeOption } from './flags.ts';

const load = () => import('../adopt/adopt.ts');
const loadAccess = () => import('../adopt/access.ts');
const lossesText = 'continue without the settings that Muster does not support';

/** Adds the `muster adopt` commands, which take over the instances of a running LXD or Incus. */
export function addAdoptCommands(program: Command): void {
  const adopt = program
    .command('adopt')
    .description('adopt instances from LXD or Incus; without a subcommand, show the plan');
  const add = (usage: string, description: string, isDefault = false): Command =>
    adopt
      .command(usage, { isDefault })
      .description(description)
      .option(
        '--from <socket|url>',
        'the LXD or Incus socket, directory or https://HOST:8443; default: the socket on this host',
      )
      .option('--cert <file>', 'client certificate that a remote source server trusts')
      .option('--key <file>', 'the key of that certificate')
      .option('--server-cert <file>', 'certificate of a remote source server')
      .addOption(listOption('--map <kind/old=new>', 'rename an object, such as pool/default=local'));
  add('plan', 'print the resulting objects as YAML, and what would not be adopted', true).action(
    lazyAction(async () => (await load()).showPlan),
  );
  add('take [instances...]', 'adopt instances (NAME or PROJECT/NAME) with their snapshots and volumes')
    .option('--all', 'all instances on this host, and unused images, profiles and volumes')
    .option('--prepare', 'only copy, and stop nothing, so that a later run has less downtime')
    .option('--accept-losses', lossesText)
    .option(
      '--grant-host-access',
      'grant the host directories, ports, devices, kernel settings and privileges that the instances use',
    )
    .option('--no-snapshots', 'do not adopt snapshots')
    .option('--force', 'kill the originals instead of shutting them down')
    .option('--target <member>', 'target member, for a remote source server')
    .addOption(noSizeOption())
    .action(lazyClusterAction(async () => (await load()).runAdoption, maxTimeoutMs));
  add('undo [instances...]', 'stop the adopted instances, and start the originals again')
    .option('--all', 'all instances on this host')
    .action(lazyClusterAction(async () => (await load()).undoAdoption, maxTimeoutMs));
  add('confirm [instances...]', 'make the adoption permanent; it cannot be undone afterwards')
    .option('--all', 'all adopted instances on this host')
    .action(lazyClusterAction(async () => (await load()).confirmAdoption, maxTimeoutMs));
  add('network <bridge>', "take over a bridge's subnet once no original runs on it; its instances restart")
    .option('--undo', 'return the subnet to the original bridge')
    .option('--accept-losses', lossesText)
    .option('--grant-host-access', 'grant the bridge its raw.dnsmasq')
    .action(lazyClusterAction(async () => (await load()).adoptNetwork, maxTimeoutMs));
  add('clients', "trust the source's client certificates, and serve LXD's API over HTTPS").action(
    lazyClusterAction(async () => (await loadAccess()).adoptTrustedClients, maxTimeoutMs),
  );
  adopt
    .command('socket <directory>')
    .description("link the socket of a stopped LXD or Incus, such as in /var/lib/lxd, to this member's")
    .option('--to <socket>', "this member's socket for LXD's API", '/var/lib/muster/lxd/unix.socket')
    .option('--undo', 'remove the link, so that the original can start again')
    .action(lazyAction(async () => (await loadAccess()).takeOverLxdSocket));
}
