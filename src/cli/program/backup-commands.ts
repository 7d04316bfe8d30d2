import { type Command, InvalidArgumentError } from 'commander';
import {
  does,
  doesInCluster,
  formatOption,
  listOption,
  longestMs,
  noWaitOption,
  outputOption,
} from './flags.ts';

const places = `
A place is a directory, or a bucket of S3 as https://HOST/BUCKET/FOLDER with AWS_ACCESS_KEY_ID,
AWS_SECRET_ACCESS_KEY and perhaps AWS_SESSION_TOKEN and AWS_REGION in the environment.`;

/** `muster backup …`. */
export function addBackupCommands(program: Command): void {
  const backup = program
    .command('backup')
    .description('backups of the whole cluster: its store, disks, volumes and images');
  addScheduleCommands(backup);
  backup
    .command('list [place]')
    .alias('ls')
    .description('list the schedules, or the backups in a place')
    .addOption(outputOption())
    .addOption(formatOption())
    .addHelpText('after', places)
    .action(does(async () => (await import('../backup/list.ts')).listSchedulesOrBackups));
  addChoice(backup.command('verify <place>'))
    .description('read a backup and check every file of it; needs no cluster')
    .action(does(async () => (await import('../backup/verify.ts')).verifyBackup));
  addChoice(backup.command('restore <place>'))
    .description(
      'give instances, volumes and images that have lost their content that of a backup; others are not touched',
    )
    .addOption(
      listOption('--replace <lost=member>', 'what was on a member that does not return goes to this one'),
    )
    .addOption(listOption('--new-pool <pool>', 'a shared pool that is lost is made anew, empty'))
    .action(doesInCluster(async () => (await import('../backup/restore.ts')).restoreDisks, longestMs));
  backup
    .command('store <file>', { isDefault: true })
    .description(
      'write the store alone into a file, for "musterd cluster restore"; the word "store" may be left out',
    )
    .action(
      does(async () => {
        const { takeBackup, takeImpliedBackup } = await import('../commands/backup.ts');
        return backup.args[0] === 'store' ? takeBackup : takeImpliedBackup;
      }),
    );
}

function addScheduleCommands(backup: Command): void {
  const load = () => import('../backup/schedules.ts');
  backup
    .command('create <name> <place>')
    .description('have the cluster write backups to a place')
    .option('--schedule <cron>', 'when, in UTC, such as "0 3 * * *" or @daily; by default only by hand')
    .option('--keep <count>', 'how many complete backups stay; by default 7', readCount)
    .option('--member <member>', 'who writes them; a directory is on that member')
    .option(
      '--key-file <file>',
      'encrypt them with the key of age in this file, which is made if it is not there',
    )
    .addHelpText('after', places)
    .action(doesInCluster(async () => (await load()).createSchedule));
  backup
    .command('run <name>')
    .description('make a backup now')
    .addOption(noWaitOption())
    .action(doesInCluster(async () => (await load()).runSchedule, longestMs));
  backup
    .command('suspend <name>')
    .description('let a schedule rest')
    .action(doesInCluster(async () => (await load()).suspendSchedule));
  backup
    .command('resume <name>')
    .description('let it run again')
    .action(doesInCluster(async () => (await load()).resumeSchedule));
  backup
    .command('delete <name>')
    .alias('rm')
    .description('delete a schedule; its backups stay')
    .action(doesInCluster(async () => (await load()).deleteSchedule));
}

function addChoice(command: Command): Command {
  return command
    .option('--id <backup>', 'which of the backups there; by default the newest, unless that is partial')
    .option('--key-file <file>', 'the key of an encrypted backup')
    .addHelpText('after', places);
}

function readCount(text: string): number {
  if (!/^[1-9]\d{0,5}$/.test(text)) throw new InvalidArgumentError('write a number of 1 or more');
  return Number(text);
}
