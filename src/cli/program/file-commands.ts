import type { Command } from 'commander';
import { addNamespacedCommand, lazyClusterAction, maxTimeoutMs, namespaceOption } from './flags.ts';

const help = `
A file in an instance is written INSTANCE/PATH: web/etc/hosts. A container does not have to be running.`;

/** Adds the `muster file` commands, which correspond to `lxc file`. */
export function addFileCommands(program: Command): void {
  const load = () => import('../instance/file.ts');
  const file = program.command('file').description('manage files in instances').addHelpText('after', help);
  file
    .command('push <files...>')
    .description(
      'copy files into an instance; the last argument is the destination, and "-" is standard input',
    )
    .option('-r, --recursive', 'include directories and their contents')
    .option('-p, --create-dirs', 'create missing directories')
    .option(
      '--uid <uid>',
      'owner in the instance; default: that of the replaced file, or else of the local one',
    )
    .option(
      '--gid <gid>',
      'group in the instance, with the same default; for a directory, --uid if that is given',
    )
    .option(
      '--mode <mode>',
      'mode in the instance, such as 644, with the same default; not applied to directories',
    )
    .addOption(namespaceOption())
    .action(lazyClusterAction(async () => (await load()).pushFiles, maxTimeoutMs));
  file
    .command('pull <files...>')
    .description(
      'copy files out of an instance; the last argument is the destination, and "-" is standard output',
    )
    .option('-r, --recursive', 'include directories and their contents')
    .option('-p, --create-dirs', 'create missing directories')
    .addOption(namespaceOption())
    .action(lazyClusterAction(async () => (await load()).pullFiles, maxTimeoutMs));
  addNamespacedCommand(file, 'edit <file>', 'edit a file in an instance').action(
    lazyClusterAction(async () => (await load()).editFile, maxTimeoutMs),
  );
  addNamespacedCommand(file, 'list <directory>', 'list a directory in an instance')
    .alias('ls')
    .action(lazyClusterAction(async () => (await load()).listFiles, maxTimeoutMs));
  file
    .command('delete <files...>')
    .alias('rm')
    .description('delete files in an instance')
    .option('-r, --recursive', 'include directories and their contents')
    .addOption(namespaceOption())
    .action(lazyClusterAction(async () => (await load()).deleteFiles, maxTimeoutMs));
}
