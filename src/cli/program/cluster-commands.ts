import type { Command } from 'commander';
import {
  addListCommand,
  lazyAction,
  lazyClusterAction,
  formatOption,
  maxTimeoutMs,
  outputOption,
} from './flags.ts';
import { acceptStdinDocument } from './input-hooks.ts';
import { addLinkCommands } from './link-commands.ts';
import { addMaintenanceCommands } from './maintenance-commands.ts';
import { addMemberSettingCommands } from './member-setting-commands.ts';

/** `muster cluster …`, with LXD's command names where they fit. Each action imports only what it needs. */
export function addClusterCommands(program: Command): void {
  const cluster = program
    .command('cluster')
    .description('manage members, cluster settings and links to other clusters');
  addListCommand(cluster, 'list the members, their roles and states').action(
    lazyClusterAction(async () => (await import('../cluster/list.ts')).listMembers),
  );
  cluster
    .command('show [member]')
    .description('show the details of a member, or of the cluster')
    .addOption(outputOption('yaml'))
    .action(lazyClusterAction(async () => (await import('../cluster/list.ts')).showMember));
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
    .description('print a single-use token with which a host can join under this name')
    .option('-q, --quiet', 'print only the token')
    .option('--witness', 'the host only votes in the database, and runs nothing')
    .action(lazyClusterAction(async () => (await import('../cluster/tokens.ts')).printNewJoinToken));
  cluster
    .command('list-tokens')
    .description('list the unused join tokens')
    .addOption(outputOption())
    .addOption(formatOption())
    .action(lazyClusterAction(async () => (await import('../cluster/tokens.ts')).listTokens));
  cluster
    .command('revoke-token <member>')
    .description('revoke the join token for this name')
    .action(lazyClusterAction(async () => (await import('../cluster/tokens.ts')).revokeToken));
}

function addLeaveCommands(cluster: Command): void {
  cluster
    .command('fenced <member>')
    .description("confirm that an offline member's host is off, so that its instances are healed")
    .option('-y, --yes', 'do not ask for confirmation')
    .action(lazyAction(async () => (await import('../cluster/fenced.ts')).declareFenced));
  cluster
    .command('remove <member>')
    .alias('rm')
    .description('remove a member that nothing depends on')
    .option('--force', 'remove a lost member, and lose the data that only it has')
    .option(
      '--compromised',
      "the member's disk may be stolen: implies --force, and immediately rotates the cluster's keys",
    )
    .option('-y, --yes', 'do not ask for confirmation')
    .action(lazyAction(async () => (await import('../cluster/remove.ts')).removeMember));
}

function addRenameCommand(cluster: Command): void {
  cluster
    .command('rename <member> <new-name>')
    .alias('mv')
    .description('rename a member; its instances keep running')
    .action(lazyAction(async () => (await import('../cluster/rename.ts')).renameMember));
}

function addCertificateCommand(cluster: Command): void {
  const load = () => import('../cluster/certificate.ts');
  cluster
    .command('update-certificate <certificate> <key>')
    .alias('update-cert')
    .description(
      "serve a custom certificate to clients: PEM, the server's first, each followed by its issuer",
    )
    .action(lazyAction(async () => (await load()).updateCertificate));
  cluster
    .command('remove-certificate')
    .description("serve the members' own certificates again")
    .action(lazyAction(async () => (await load()).removeCertificate));
  cluster
    .command('rotate-authority')
    .description("replace the cluster's CA with a new one, for example after its key has leaked")
    .option('--end-in <duration>', 'how long the old CA stays trusted; default 30d')
    .option('--now', 'revoke the old CA as soon as all online members sign with the new one')
    .option('--cancel', 'roll back to the old CA, while it is still trusted')
    .option('--again', 'rotate even if the CA was rotated within the last day')
    .option('-y, --yes', 'with --now: do not ask, even if the rotation invalidates this kubeconfig')
    .action(lazyAction(async () => (await import('../cluster/rotate-authority.ts')).rotateAuthority));
}

/** `muster cluster virtual-address …`: one more address for the API, that moves with a healthy member. */
function addVirtualAddressCommands(cluster: Command): void {
  const load = () => import('../cluster/virtual-address.ts');
  const virtual = cluster
    .command('virtual-address')
    .description('manage a virtual IP address for the API, which moves to a ready member');
  virtual
    .command('get')
    .description('print the address')
    .action(lazyClusterAction(async () => (await load()).printVirtualAddress));
  virtual
    .command('set <address>')
    .description('set the address; members need keepalived')
    .option('--interface <name>', 'the interface that gets the address; default: the one in the same subnet')
    .option('--port <port>', 'API port at that address; default 8443')
    .option('--router-id <id>', 'VRRP router ID, if other routers use the default, 51')
    .action(lazyClusterAction(async () => (await load()).setVirtualAddress));
  virtual
    .command('unset')
    .description('remove the address')
    .action(lazyClusterAction(async () => (await load()).unsetVirtualAddress));
}

/** Adds the `muster cluster group` commands. */
function addClusterGroupCommands(cluster: Command): void {
  const load = () => import('../cluster/groups.ts');
  const group = cluster
    .command('group')
    .description('manage cluster groups: named sets of members for placement');
  addListCommand(group, 'list the groups and their members').action(
    lazyClusterAction(async () => (await load()).listGroups),
  );
  group
    .command('show <group>')
    .description('show the details of a group')
    .addOption(outputOption('yaml'))
    .action(lazyClusterAction(async () => (await load()).showGroup));
  group
    .command('edit <group>')
    .description('edit a group in an editor, or from standard input')
    .action(lazyClusterAction(async () => (await load()).editGroup, maxTimeoutMs));
  acceptStdinDocument('ClusterGroup', group.command('create <group>'))
    .description('create an empty group')
    .option('--description <text>', 'a description')
    .action(lazyClusterAction(async () => (await load()).createGroup));
  group
    .command('delete <group>')
    .description('delete an empty group')
    .alias('rm')
    .action(lazyClusterAction(async () => (await load()).deleteGroup));
  group
    .command('assign <member> <groups>')
    .description('set the groups of a member, separated by commas')
    .action(lazyClusterAction(async () => (await load()).assignGroups));
  group
    .command('add <member> <group>')
    .description('add a member to a group')
    .action(lazyClusterAction(async () => (await load()).addToGroup));
  group
    .command('remove <member> <group>')
    .description('remove a member from a group')
    .action(lazyClusterAction(async () => (await load()).removeFromGroup));
}
