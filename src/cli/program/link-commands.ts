import { type Command, Option } from 'commander';
import { linkVariable } from '../link-variable.ts';
import { UsageError } from '../usage-error.ts';
import { doesInCluster, formatOption, listOption, longestMs, outputOption } from './flags.ts';

/** They work on this host, or write into a kubeconfig whom it trusts: another cluster has no say in either. */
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
      new Option('--cluster <link>', "ask the other cluster of this link, with the link's rights there").env(
        linkVariable,
      ),
    )
    .hook('preAction', (_program, command) => {
      const { cluster = '' } = program.opts<{ readonly cluster?: string }>();
      const name = [command.parent, command]
        .flatMap((one) => (one === null || one === program ? [] : [one.name()]))
        .join(' ');
      if (cluster !== '' && ownCommands.has(name)) {
        throw new UsageError(
          `"muster ${name}" does not go through a link; use a kubeconfig of cluster ${cluster} itself`,
        );
      }
      process.env[linkVariable] = cluster;
    });
}

/** `muster cluster link …`. */
export function addLinkCommands(cluster: Command): void {
  const load = () => import('../links/link-words.ts');
  const link = cluster.command('link').description('trust between this cluster and others');
  addCreateCommand(link);
  link
    .command('list')
    .alias('ls')
    .description('list the links and their states')
    .addOption(outputOption())
    .addOption(formatOption())
    .action(doesInCluster(async () => (await load()).listLinks));
  link
    .command('show <link>')
    .description('show everything about a link')
    .addOption(outputOption('yaml'))
    .action(doesInCluster(async () => (await load()).showLink));
  link
    .command('info <link>')
    .description('show what each member of the other cluster answered last')
    .action(doesInCluster(async () => (await load()).printLinkInfo));
  link
    .command('edit <link>')
    .description('change its groups, addresses and notes in an editor, or from standard input')
    .action(doesInCluster(async () => (await import('../commands/edit-settings.ts')).editLink, longestMs));
  link
    .command('get <link> <key>')
    .description('print a key of your own, user.*')
    .action(doesInCluster(async () => (await load()).getLinkKey));
  link
    .command('set <link> <key=value...>')
    .description('set keys of your own, user.*')
    .action(doesInCluster(async () => (await load()).setLinkKeys));
  link
    .command('unset <link> <key>')
    .description('remove a key of your own')
    .action(doesInCluster(async () => (await load()).unsetLinkKey));
  link
    .command('delete <link>')
    .alias('rm')
    .description('revoke a link, at once and on this side')
    .action(doesInCluster(async () => (await load()).deleteLink));
}

function addCreateCommand(link: Command): void {
  link
    .command('create <name> [key=value...]')
    .description('print a token for the other cluster, or take the one that it has printed')
    .option('--token <token>', 'what the other cluster has printed; "-" reads it from standard input')
    .addOption(listOption('--auth-group <group>', 'in which the other cluster is here'))
    .option('-d, --description <text>', 'a note for people')
    .addOption(
      new Option('--expires <duration>', 'how long the token is good: 15d unless said').conflicts('token'),
    )
    .addOption(
      new Option('--inbound', 'the other cluster may log in here, and not this one there').conflicts('token'),
    )
    .addOption(new Option('--unidirectional', 'take the token of an inbound link').conflicts('inbound'))
    .addOption(
      new Option('--public', 'use what the other cluster offers to everybody').conflicts([
        'token',
        'inbound',
        'unidirectional',
      ]),
    )
    .addOption(
      listOption(
        '--remote-address <address>',
        'host:port; for --public, or in place of those that the other cluster tells',
      ),
    )
    .option(
      '--fingerprint <sha256>',
      "with --public: of the other cluster's authority, instead of being asked",
    )
    .option('-q, --quiet', 'print the token and nothing else')
    .action(doesInCluster(async () => (await import('../links/create-link.ts')).createLink, longestMs));
}
