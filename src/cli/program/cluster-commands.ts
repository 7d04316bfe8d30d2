import type { Command } from 'commander';
import { formatOption, outputOption, does, doesInCluster } from './flags.ts';
import { addClusterGroupCommands } from './cluster-group-commands.ts';
import { addLinkCommands } from './link-commands.ts';
import { addMaintenanceCommands } from './maintenance-commands.ts';
import { addMemberSettingCommands } from './member-setting-commands.ts';

/** `muster cluster …`: LXD's words where they fit. Each action loads only what it needs. */
export function addClusterCommands(program: Command): void {
  const cluster = program
    .command('cluster')
    .description('the members, the settings of the cluster, and links to other clusters');
  cluster
    .command('list')
    .alias('ls')
    .description('list the members, their roles and states')
    .addOption(outputOption())
    .addOption(formatOption())
    .action(doesInCluster(async () => (await import('../commands/cluster/cluster-list.ts')).listMembers));
  cluster
    .command('show [member]')
    .description('show everything about a member, or of the cluster as a whole')
    .addOption(outputOption('yaml'))
    .action(doesInCluster(async () => (await import('../commands/cluster/cluster-list.ts')).showMember));
  addJoinCommands(cluster);
  addMaintenanceCommands(cluster);
  addLeaveCommands(cluster);
  addRenameCommand(cluster);
  addVirtualAddressCommands(cluster);
  addCertificateCommand(cluster);
  addMemberSettingCommands(cluster);
  addClusterGroupCommands(cluster);
  addLinkCommands(cluster);
}

function addJoinCommands(cluster: Command): void {
  cluster
    .command('add <member>')
    .description('print a token with which a host can join under this name, once')
    .option('-q, --quiet', 'print the token and nothing else')
    .action(doesInCluster(async () => (await import('../commands/cluster/cluster-tokens.ts')).addMember));
  cluster
    .command('list-tokens')
    .description('list the join tokens that have not been used')
    .addOption(outputOption())
    .addOption(formatOption())
    .action(doesInCluster(async () => (await import('../commands/cluster/cluster-tokens.ts')).listTokens));
  cluster
    .command('revoke-token <member>')
    .description('make the join token for this name void')
    .action(doesInCluster(async () => (await import('../commands/cluster/cluster-tokens.ts')).revokeToken));
}

function addLeaveCommands(cluster: Command): void {
  cluster
    .command('fenced <member>')
    .description('say that the host of an offline member is off, so that its instances are healed')
    .option('-y, --yes', 'do not ask')
    .action(does(async () => (await import('../commands/cluster/cluster-fenced.ts')).declareFenced));
  cluster
    .command('remove <member>')
    .alias('rm')
    .description('take a member out of the cluster, once nothing depends on it')
    .option('--force', 'even if it is lost together with what only it has')
    .option('--compromised', 'somebody else has its disk: --force, and new keys for the cluster at once')
    .option('-y, --yes', 'do not ask')
    .action(does(async () => (await import('../commands/cluster/cluster-remove.ts')).removeMember));
}

function addRenameCommand(cluster: Command): void {
  cluster
    .command('rename <member> <new-name>')
    .alias('mv')
    .description('give a member another name; its instances run on')
    .action(does(async () => (await import('../commands/cluster/cluster-rename.ts')).renameMember));
}

function addCertificateCommand(cluster: Command): void {
  const load = () => import('../commands/cluster/cluster-certificate.ts');
  cluster
    .command('update-certificate <certificate> <key>')
    .alias('update-cert')
    .description(
      "show clients a certificate of your own: PEM, the server's first, each followed by its issuer",
    )
    .action(does(async () => (await load()).updateCertificate));
  cluster
    .command('remove-certificate')
    .description("show clients the members' own certificates again")
    .action(does(async () => (await load()).removeCertificate));
  cluster
    .command('rotate-authority')
    .description("exchange the cluster's authority for one with a new key, for when the key has leaked")
    .option('--end-in <duration>', 'until the former one ceases to count: 30d unless said')
    .option('--now', 'as soon as every member that is online signs with the new one')
    .option('--cancel', 'go back to the former one, while it still counts')
    .option('--again', 'although it was exchanged within the last day')
    .option('-y, --yes', 'with --now: do not ask when that ends the login of this kubeconfig, too')
    .action(does(async () => (await import('../commands/cluster/rotate-authority.ts')).rotateAuthority));
}

/** `muster cluster virtual-address …`: one more address for the API, that moves with a healthy member. */
function addVirtualAddressCommands(cluster: Command): void {
  const load = () => import('../commands/cluster/cluster-virtual-address.ts');
  const virtual = cluster
    .command('virtual-address')
    .description('one address for the API, which moves to a member that is ready');
  virtual
    .command('get')
    .description('print the address')
    .action(doesInCluster(async () => (await load()).printVirtualAddress));
  virtual
    .command('set <address>')
    .description('let the members hold this address; they need keepalived for it')
    .option('--interface <name>', 'which interface gets it; by default the one in the same subnet')
    .option('--port <port>', 'of the API there; by default 8443')
    .option('--router-id <id>', 'of VRRP, where other routers use the same; by default 51')
    .action(doesInCluster(async () => (await load()).setVirtualAddress));
  virtual
    .command('unset')
    .description('have the members give the address up')
    .action(doesInCluster(async () => (await load()).unsetVirtualAddress));
}
