import { type Command, Option } from 'commander';
import { does, doesInCluster, listOption, longestMs, namespaceOption } from './flags.ts';

/** Programs inside instances, on whichever member they are. */
export function addSessionCommands(program: Command): void {
  const load = () => import('../commands/instance/exec.ts');
  addExecFlags(program.command('exec <instance> <command...>'))
    .description('run a command in an instance, with your input and terminal')
    .addHelpText('after', '\nWrite -- before a command that has flags of its own: muster exec web -- ls -l')
    .action(does(async () => (await load()).runInInstance));
  addExecFlags(program.command('shell <instance>'))
    .description('open the login shell of root, or of --user, in an instance')
    .action(does(async () => (await load()).openShell));
  program
    .command('log <instance>')
    .alias('logs')
    .description('print what the console of an instance has shown')
    .option('-f, --follow', 'and what it shows from now on')
    .option('--lines <count>', 'at most so many of the last lines')
    .addOption(namespaceOption())
    .action(doesInCluster(async () => (await import('../commands/instance/log.ts')).printLog, longestMs));
  program
    .command('console <instance>')
    .description('attach to the console of an instance; Ctrl-A q leaves it')
    .option('--vga', 'serve the screen of a virtual machine to a VNC viewer on this host')
    .addOption(namespaceOption())
    .action(does(async () => (await load()).openConsole));
}

function addExecFlags(command: Command): Command {
  return command
    .option('-t, --force-interactive', 'with a terminal, also where this is none')
    .option('-T, --force-noninteractive', 'without a terminal')
    .addOption(
      new Option('--mode <mode>', 'the same in one word').choices(['auto', 'interactive', 'non-interactive']),
    )
    .option('-i', 'changes nothing, as it gets your input anyway; for those who type -it')
    .option('--no-stdin', 'give it no input')
    .option('--user <uid>', 'as the user of this number')
    .option('--group <gid>', 'as the group of this number')
    .option('--cwd <directory>', "where it starts; else the user's home")
    .addOption(listOption('--env <name=value>', 'a variable of its environment'))
    .addOption(namespaceOption());
}
