import type { Command } from 'commander';
import { doesInCluster, longestMs, namespaceOption } from './flags.ts';

const help = `
A file of an instance is written INSTANCE/PATH: web/etc/hosts. A container need not run.`;

/** `muster file …`: what `lxc file` does. */
export function addFileCommands(program: Command): void {
  const load = () => import('../commands/instance/file.ts');
  const file = program.command('file').description('the files of instances').addHelpText('after', help);
  file
    .command('push <files...>')
    .description('copy files into an instance; the last argument is where, and "-" is standard input')
    .option('-r, --recursive', 'directories with all in them')
    .option('-p, --create-dirs', 'make the directories that are missing')
    .option(
      '--uid <uid>',
      'owner in the instance; by default that of the replaced file, else of the local one',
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
    .action(doesInCluster(async () => (await load()).pushFiles, longestMs));
  file
    .command('pull <files...>')
    .description('copy files out of an instance; the last argument is where, and "-" is standard output')
    .option('-r, --recursive', 'directories with all in them')
    .option('-p, --create-dirs', 'make the directories that are missing')
    .addOption(namespaceOption())
    .action(doesInCluster(async () => (await load()).pullFiles, longestMs));
  file
    .command('edit <file>')
    .description('change a file of an instance in your editor')
    .addOption(namespaceOption())
    .action(doesInCluster(async () => (await load()).editFile, longestMs));
  file
    .command('list <directory>')
    .alias('ls')
    .description('say what is in a directory of an instance')
    .addOption(namespaceOption())
    .action(doesInCluster(async () => (await load()).listFiles, longestMs));
  file
    .command('delete <files...>')
    .alias('rm')
    .description('delete files of an instance')
    .option('-r, --recursive', 'directories with all in them')
    .addOption(namespaceOption())
    .action(doesInCluster(async () => (await load()).deleteFiles, longestMs));
}
