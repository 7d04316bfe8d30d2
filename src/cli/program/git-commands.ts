import { Option, type Command } from 'commander';
import {
  doesInCluster,
  formatOption,
  listOption,
  namespaceOption,
  noWaitOption,
  outputOption,
} from './flags.ts';

const load = () => import('../commands/git.ts');
// A fetch has a minute for each of its steps.
const syncMs = 600_000;

/** `muster git …`: repositories that the cluster keeps applied. */
export function addGitCommands(program: Command): void {
  const git = program.command('git').description('Git repositories that the cluster keeps applied');
  const add = (usage: string, description: string): Command =>
    git.command(usage).description(description).addOption(namespaceOption());
  add('add <name> <url>', 'keep a repository applied, and wait for its first commit')
    .requiredOption('--service-account <name>', 'with whose rights it is applied')
    .option('--branch <name>', "the branch to follow; by default the server's")
    .option('--tag <name>', 'the tag to follow')
    .option('--commit <id>', 'the commit to stay at')
    .option('--path <folder>', 'the folder within the repository')
    .option(
      '--secret <name>',
      'a Secret with username, password and ca.crt, or ssh-privatekey and known_hosts',
    )
    .option('--webhook-secret <name>', 'a Secret with the token of webhooks')
    .addOption(listOption('--signed-by <file>', 'a public key of SSH or GnuPG'))
    .option('--interval <seconds>', 'how often the server is asked; by default 60')
    .addOption(
      new Option('--prune <what>', 'what is deleted when it leaves; by default KeepData').choices([
        'KeepData',
        'All',
        'Nothing',
      ]),
    )
    .addOption(
      new Option('--drift <what>', 'what is done about changes by others; by default Heal').choices([
        'Heal',
        'Report',
      ]),
    )
    .addOption(noWaitOption())
    .action(doesInCluster(async () => (await load()).addRepository, syncMs));
  add('list', 'list the repositories')
    .alias('ls')
    .option('-A, --all-namespaces', 'of every namespace')
    .addOption(outputOption())
    .addOption(formatOption())
    .action(doesInCluster(async () => (await load()).listRepositories));
  add('status <name>', 'show the commit, what is refused, what has drifted and what is left over')
    .alias('diff')
    .addHelpText('after', '\nExit code: 0 the cluster is what the newest commit says, 1 it is not.')
    .action(doesInCluster(async () => (await load()).showRepository));
  add('sync <name>', 'fetch now, and wait until the newest commit is applied or refused')
    .addOption(noWaitOption())
    .action(doesInCluster(async () => (await load()).syncRepository, syncMs));
  add('suspend <name>', 'fetch, apply and put back nothing, until it is resumed').action(
    doesInCluster(async () => (await load()).suspendRepository),
  );
  add('resume <name>', 'go on after "suspend"').action(
    doesInCluster(async () => (await load()).resumeRepository),
  );
  add('remove <name>', 'stop keeping it applied; its objects stay')
    .alias('rm')
    .action(doesInCluster(async () => (await load()).removeRepository));
}
