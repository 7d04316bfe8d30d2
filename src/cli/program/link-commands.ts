import { type Command, Option } from 'commander';
import { clusterLinkEnvVar } from '../shared/cluster-link-env-var.ts';
import { UsageError } from '../../base/usage-error.ts';
import { addListCommand, lazyClusterAction, listOption, maxTimeoutMs, outputOption } from './flags.ts';
import { acceptStdinDocument } from './input-hooks.ts';

/** These commands act on this host, or change what a kubeconfig trusts. A linked cluster must not influence either. */
const ownCommands = new Set([
  ...['init', 'join', 'doctor', 'kubeconfig refresh', 'auth add'],
  ...[
    'cluster update-certificate',
    'cluster remove-certificate',
    'cluster rotate-authority',
    'cluster remove',
  ],
]);

export function addClusterOption(program: Command): void {
  program
    .addOption(
      new Option(
        '--cluster <link>',
        "send the command to a linked cluster, with the link's permissions there",
      ).env(clusterLinkEnvVar),
    )
    .hook('preAction', (_program, command) => {
      const { cluster = '' } = program.opts<{ readonly cluster?: string }>();
      const name = [command.parent, command]
        .flatMap((one) => (one === null || one === program ? [] : [one.name()]))
        .join(' ');
      if (cluster !== '' && ownCommands.has(name)) {
        throw new UsageError(
          `"muster ${name}" does not work through a link; use a kubeconfig of cluster ${cluster}`,
        );
      }
      process.env[clusterLinkEnvVar] = cluster;
    });
}

/** Adds the `muster cluster link` commands. */
export function addLinkCommands(cluster: Command): void {
  const load = () => import('../cluster/link/link-words.ts');
  const link = cluster.command('link').description('manage links to other clusters');
  addCreateCommand(link);
  addListCommand(link, 'list the links and their states').action(
    lazyClusterAction(async () => (await load()).listLinks),
  );
  link
    .command('show <link>')
    .description('show the details of a link')
    .addOption(outputOption('yaml'))
    .action(lazyClusterAction(async () => (await load()).showLink));
  link
    .command('info <link>')
    .description('show the last response of each member of the other cluster')
    .action(lazyClusterAction(async () => (await load()).printLinkInfo));
  link
    .command('edit <link>')
    .description("edit a link's groups, addresses and description, in an editor or from standard input")
    .action(
      lazyClusterAction(
        async () => (await import('../shared/forms/edit-settings.ts')).editLink,
        maxTimeoutMs,
      ),
    );
  link
    .command('get <link> <key>')
    .description('print a user.* key')
    .action(lazyClusterAction(async () => (await load()).getLinkKey));
  link
    .command('set <link> <key=value...>')
    .description('set user.* keys')
    .action(lazyClusterAction(async () => (await load()).setLinkKeys));
  link
    .command('unset <link> <key>')
    .description('unset a user.* key')
    .action(lazyClusterAction(async () => (await load()).unsetLinkKey));
  link
    .command('delete <link>')
    .alias('rm')
    .description('immediately revoke a link on this side')
    .action(lazyClusterAction(async () => (await load()).deleteLink));
}

function addCreateCommand(link: Command): void {
  acceptStdinDocument('ClusterLink', link.command('create <name> [key=value...]'))
    .description('create a link: print a token for the other cluster, or use its token')
    .option('--token <token>', 'the token from the other cluster; "-" reads it from standard input')
    .addOption(listOption('--auth-group <group>', 'the local group that the other cluster joins'))
    .option('-d, --description <text>', 'a description')
    .addOption(new Option('--expires <duration>', 'lifetime of the token; default 15d').conflicts('token'))
    .addOption(
      new Option('--inbound', 'the other cluster may log in here, but not the reverse').conflicts('token'),
    )
    .addOption(new Option('--unidirectional', 'use the token of an inbound link').conflicts('inbound'))
    .addOption(
      new Option('--public', "use only the other cluster's public resources").conflicts([
        'token',
        'inbound',
        'unidirectional',
      ]),
    )
    .addOption(
      listOption(
        '--remote-address <address>',
        'host:port; for --public, or instead of the addresses that the other cluster advertises',
      ),
    )
    .option(
      '--fingerprint <sha256>',
      "with --public: fingerprint of the other cluster's CA, instead of a prompt",
    )
    .option('-q, --quiet', 'print only the token')
    .action(
      lazyClusterAction(
        async () => (await import('../cluster/link/create-link.ts')).createLink,
        maxTimeoutMs,
      ),
    );
}
