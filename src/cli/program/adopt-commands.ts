import type { Command } from 'commander';
import { does, doesInCluster, listOption, longestMs, noSizeOption } from './flags.ts';

const load = () => import('../commands/adopt.ts');
const lossesText = 'go on without the settings that have no counterpart here';

/** `muster adopt …`: from a running LXD or Incus. */
export function addAdoptCommands(program: Command): void {
  const adopt = program
    .command('adopt')
    .description('take over what runs in LXD or Incus; by itself it only shows the plan');
  const add = (usage: string, description: string, isDefault = false): Command =>
    adopt
      .command(usage, { isDefault })
      .description(description)
      .option(
        '--from <socket|url>',
        'LXD or Incus: its socket or folder, or https://HOST:8443; by default the socket on this host',
      )
      .option('--cert <file>', 'with an address: a client certificate that it trusts')
      .option('--key <file>', 'the key of that certificate')
      .option('--server-cert <file>', 'with an address: its own certificate')
      .addOption(listOption('--map <kind/old=new>', 'another name, such as pool/default=local'));
  add('plan', 'print what it would become, as YAML, and what would be left', true).action(
    does(async () => (await load()).showPlan),
  );
  add(
    'take [instances...]',
    'take instances over, each NAME or PROJECT/NAME, with their snapshots and volumes',
  )
    .option('--all', 'all of this host, and the images, profiles and volumes that none uses')
    .option('--prepare', 'only copy, and stop nothing: a later run is short')
    .option('--accept-losses', lossesText)
    .option('--grant-host-access', 'let them keep their folders, ports, devices and privileges of the host')
    .option('--no-snapshots', 'leave the snapshots with the originals')
    .option('--force', 'kill the originals instead of shutting them down')
    .option('--target <member>', 'with an address: the member that gets them')
    .addOption(noSizeOption())
    .action(doesInCluster(async () => (await load()).take, longestMs));
  add('undo [instances...]', 'stop them here, and start the originals again')
    .option('--all', 'all of this host')
    .action(doesInCluster(async () => (await load()).undo, longestMs));
  add('confirm [instances...]', 'keep them for good: there is no undo after this')
    .option('--all', 'all of this host that are taken over')
    .action(doesInCluster(async () => (await load()).confirm, longestMs));
  add(
    'network <bridge>',
    'take the subnet of a bridge over, when nothing old runs on it; its instances restart',
  )
    .option('--undo', 'give it back')
    .option('--accept-losses', lossesText)
    .action(doesInCluster(async () => (await load()).takeNetwork, longestMs));
}
