import { type Command, Option } from 'commander';
import { lazyAction, lazyClusterAction, listOption, maxTimeoutMs, namespaceOption } from './flags.ts';

/** Commands that run programs inside instances, on any member. */
export function addSessionCommands(program: Command): void {
  const load = () => import('../instance/exec.ts');
  addExecFlags(program.command('exec <instance> <command...>'))
    .description('run a command in an instance')
    .addHelpText('after', '\nWrite -- before a command that has flags of its own: muster exec web -- ls -l')
    .action(lazyAction(async () => (await load()).runInInstance));
  addExecFlags(program.command('shell <instance>'))
    .description('open a login shell in an instance, as root or --user')
    .action(lazyAction(async () => (await load()).openShell));
  program
    .command('log <instance>')
    .alias('logs')
    .description("print an instance's console log")
    .option('-f, --follow', 'follow new output')
    .option('--lines <count>', 'print at most this many of the last lines')
    .option('--probes', 'print the output of its last failed readiness and liveness commands instead')
    .addOption(namespaceOption())
    .action(lazyClusterAction(async () => (await import('../instance/log.ts')).printLog, maxTimeoutMs));
  program
    .command('console <instance>')
    .description("attach to an instance's console; Ctrl-A q detaches")
    .option('--vga', "serve a virtual machine's screen to a VNC viewer on this host")
    .addOption(namespaceOption())
    .action(lazyAction(async () => (await load()).openConsole));
}

function addExecFlags(command: Command): Command {
  return command
    .option('-t, --force-interactive', 'allocate a terminal, even if stdin is not one')
    .option('-T, --force-noninteractive', 'do not allocate a terminal')
    .addOption(
      new Option('--mode <mode>', 'terminal mode, as in LXD').choices([
        'auto',
        'interactive',
        'non-interactive',
      ]),
    )
    .option('-i', 'no effect, since stdin is always attached; accepted so that -it works')
    .option('--no-stdin', 'do not attach stdin')
    .option('--user <uid>', 'run as this user ID')
    .option('--group <gid>', 'run as this group ID')
    .option('--cwd <directory>', "working directory; default: the user's home")
    .addOption(listOption('--env <name=value>', 'an environment variable'))
    .addOption(namespaceOption());
}
