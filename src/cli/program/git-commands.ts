import { Option, type Command } from 'commander';
import {
  addNamespacedCommand,
  lazyClusterAction,
  formatOption,
  listOption,
  noWaitOption,
  outputOption,
} from './flags.ts';

const load = () => import('../git.ts');
// Each step of a fetch may take a minute.
const syncMs = 600_000;

/** `muster git …`: repositories that the cluster keeps applied. */
export function addGitCommands(program: Command): void {
  const git = program
    .command('git')
    .description('manage Git repositories that the cluster applies continuously');
  const add = (usage: string, description: string): Command => addNamespacedCommand(git, usage, description);
  add('add <name> <url>', 'add a repository, and wait until its first commit is applied')
    .requiredOption('--service-account <name>', 'the ServiceAccount whose permissions are used to apply it')
    .option('--branch <name>', "the branch to follow; default: the server's default branch")
    .option('--tag <name>', 'the tag to follow')
    .option('--commit <id>', 'the commit to pin')
    .option('--path <folder>', 'the directory in the repository')
    .option(
      '--secret <name>',
      'a Secret with username, password and ca.crt, or ssh-privatekey and known_hosts',
    )
    .option('--webhook-secret <name>', 'a Secret with the webhook token')
    .option('--decryption-secret <name>', 'a Secret whose entries *.agekey decrypt SOPS files')
    .addOption(
      listOption('--depends-on <name>', 'a repository that must be healthy before a commit is applied'),
    )
    .addOption(listOption('--signed-by <file>', 'an SSH or GnuPG public key'))
    .option('--interval <seconds>', 'polling interval in seconds; default 60')
    .addOption(
      new Option(
        '--prune <what>',
        'what to delete when it is removed from the repository; default KeepData',
      ).choices(['KeepData', 'All', 'Nothing']),
    )
    .addOption(
      new Option('--drift <what>', 'how to handle changes made outside Git; default Heal').choices([
        'Heal',
        'Report',
      ]),
    )
    .addOption(
      new Option('--hold <what>', 'which commits wait for approval; default: those that lose data').choices([
        'DataLoss',
        'Disruption',
        'None',
      ]),
    )
    .addOption(noWaitOption())
    .action(lazyClusterAction(async () => (await load()).addRepository, syncMs));
  add('list', 'list the repositories')
    .alias('ls')
    .option('-A, --all-namespaces', 'in all namespaces')
    .addOption(outputOption())
    .addOption(formatOption())
    .action(lazyClusterAction(async () => (await load()).listRepositories));
  add(
    'status <name>',
    'show the commit, the plan of a held commit, and refused, unhealthy, drifted and leftover objects',
  )
    .alias('diff')
    .addHelpText('after', '\nExit code: 0 the cluster matches the newest commit, 1 it does not.')
    .action(lazyClusterAction(async () => (await load()).showRepository));
  add('sync <name>', 'fetch now, and wait until the newest commit is applied or refused')
    .addOption(noWaitOption())
    .action(lazyClusterAction(async () => (await load()).syncRepository, syncMs));
  add('approve <name> <commit>', 'approve the held commit, and wait until it is applied')
    .addOption(noWaitOption())
    .action(lazyClusterAction(async () => (await load()).approveCommit, syncMs));
  add('suspend <name>', 'stop fetching, applying and reverting until the repository is resumed').action(
    lazyClusterAction(async () => (await load()).suspendRepository),
  );
  add('resume <name>', 'resume a suspended repository').action(
    lazyClusterAction(async () => (await load()).resumeRepository),
  );
  add('remove <name>', 'remove a repository, and keep its objects')
    .alias('rm')
    .action(lazyClusterAction(async () => (await load()).removeRepository));
  git
    .command('export <directory>')
    .description("write the cluster's objects into a new directory, as manifests for a repository")
    .addOption(
      listOption('--age <recipient>', 'include the Secrets, encrypted with SOPS for this age public key'),
    )
    .action(
      lazyClusterAction(async () => (await import('../git-export/export-cluster.ts')).exportCluster, syncMs),
    );
}
