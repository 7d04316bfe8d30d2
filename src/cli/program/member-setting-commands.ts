import type { Command } from 'commander';
import { lazyAction, lazyClusterAction } from './flags.ts';

const settingsHelp = `
Member keys: scheduler.instance, description, failure_domain, cluster.https_address, core.https_address, user.*
Cluster keys (omit the member): cluster.max_voters, cluster.max_standby, cluster.offline_threshold,
  cluster.healing_threshold, cluster.images_minimal_replica, cluster.join_token_expiry,
  images.auto_update_interval, images.remote_cache_expiry, acme.*,
  core.proxy_http, core.proxy_https, core.proxy_ignore_hosts
"core.trust_password" sets the cluster's trust password, which is read from standard input.`;

const grantHelp = `
The target is NAMESPACE/NAME, NAMESPACE/* or *. This adds an entry to spec.hostAccess of the Cluster; "muster cluster edit" removes it.
Lists, repeated for each entry: paths, nodes, datasets, addresses, gpus, pci, usb, kernelModules, sysctls, uids, gids
Set to true: tpm, hugePages, nesting, privileged, rawLxc; for a network, rawDnsmasq`;

// The user may spend a long time in the editor. Each request has its own deadline.
const editingMs = 24 * 3_600_000;

const load = () => import('../cluster/settings.ts');

/** `muster cluster get|set|unset|role|failure-domain`: the settings of a member or of the cluster. */
export function addMemberSettingCommands(cluster: Command): void {
  cluster
    .command('edit [member]')
    .description("edit a member's settings in an editor; without a name, the cluster's")
    .action(
      lazyClusterAction(
        async () => (await import('../shared/forms/edit-settings.ts')).editMemberOrCluster,
        editingMs,
      ),
    );
  cluster
    .command('get <member> [key]')
    .description(
      "print a member's settings, or one setting of a member or the cluster: muster cluster get cluster.max_voters",
    )
    .addHelpText('after', settingsHelp)
    .action(lazyClusterAction(async () => (await load()).printSetting));
  cluster
    .command('set <member> [settings...]')
    .description('change settings of a member, or of the cluster: muster cluster set n1 user.rack=7')
    .addHelpText('after', settingsHelp)
    .action(lazyAction(async () => (await load()).changeSettings));
  cluster
    .command('unset <member> [key]')
    .description('reset a setting to its default')
    .addHelpText('after', settingsHelp)
    .action(lazyAction(async () => (await load()).unsetSetting));
  addGrantCommand(cluster);
  addRoleCommands(cluster);
  addFailureDomainCommands(cluster);
}

function addGrantCommand(cluster: Command): void {
  cluster
    .command('grant <target> <grants...>')
    .description(
      'grant host resources to instances: muster cluster grant default/web paths=/srv nesting=true',
    )
    .option('--network', 'the target is a network, or * for all')
    .addHelpText('after', grantHelp)
    .action(lazyClusterAction(async () => (await import('../cluster/grant-host-access.ts')).grantHostAccess));
}

function addRoleCommands(cluster: Command): void {
  const load = () => import('../cluster/member-roles.ts');
  const role = cluster.command('role').description('manage manually assigned member roles');
  role
    .command('add <member> <roles>')
    .description('add roles, separated by commas: control-plane, ovn-chassis, event-hub, witness')
    .action(lazyClusterAction(async () => (await load()).addRoles));
  role
    .command('remove <member> <roles>')
    .description('remove roles, separated by commas')
    .action(lazyClusterAction(async () => (await load()).removeRoles));
}

function addFailureDomainCommands(cluster: Command): void {
  const domain = cluster.command('failure-domain').description("manage a member's failure domain");
  domain
    .command('get <member>')
    .description('print it')
    .action(lazyClusterAction(async () => (await load()).printFailureDomain));
  domain
    .command('set <member> <domain>')
    .description('change it')
    .action(lazyAction(async () => (await load()).setFailureDomain));
  domain
    .command('unset <member>')
    .description('reset it to "default"')
    .action(lazyAction(async () => (await load()).unsetFailureDomain));
}
