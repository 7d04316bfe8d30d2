import { type Command, Option } from 'commander';
import { maxLockDays } from '../../api/cluster/backup.ts';
import { listDigestOption } from '../../backup/lock/list-digest-option.ts';
import { addBackupFileCommands } from './backup-file-commands.ts';
import {
  addListCommand,
  lazyAction,
  lazyClusterAction,
  listOption,
  maxTimeoutMs,
  namespaceOption,
  noWaitOption,
  targetProjectOption,
  readNumber,
} from './flags.ts';

const places = `
A place is a directory, or an S3 bucket as https://HOST/BUCKET/PREFIX with AWS_ACCESS_KEY_ID,
AWS_SECRET_ACCESS_KEY and optionally AWS_SESSION_TOKEN and AWS_REGION in the environment.`;

const fromPoint = `
Without a place, --instance or --volume is restored from a backup that "muster backup points" lists.`;

/** Adds the `muster backup` commands. */
export function addBackupCommands(program: Command): void {
  const backup = program
    .command('backup')
    .description('back up the whole cluster: its store, disks, volumes and images');
  addScheduleCommands(backup);
  addListCommand(backup, 'list the schedules, or the backups in a place', 'list [place]')
    .addOption(listDigestOption())
    .addHelpText('after', places)
    .action(lazyAction(async () => (await import('../backup/list.ts')).listSchedulesOrBackups));
  addChoice(backup.command('verify <place>'))
    .description('verify every file of a backup; needs no cluster')
    .action(lazyAction(async () => (await import('../backup/verify.ts')).verifyBackup));
  addChoice(backup.command('restore [place]'))
    .description(
      'restore an instance, a volume or a namespace; by default, the disks and images that have lost their data',
    )
    .addOption(listOption('--replace <lost=member>', 'restore what was on a lost member to another member'))
    .addOption(listOption('--new-pool <pool>', 'recreate a lost shared pool, empty'))
    .option(
      '--instance <name>',
      'recreate this instance with its volumes, from the newest backup that has it',
    )
    .option('--volume <name>', 'recreate this volume')
    .option(
      '--whole-namespace',
      'recreate the namespace with its instances, volumes and the objects that they need',
    )
    .addOption(namespaceOption())
    .option('--as <name>', 'the new name of the instance or volume')
    .addOption(targetProjectOption())
    .option('--target <member>', 'the target member')
    .option('--storage <pool>', 'the target pool')
    .option(
      '--overwrite',
      'replace instances and volumes that exist, and keep each former disk as a snapshot',
    )
    .option('--keep-volumes', 'attach the volumes that still exist, instead of restoring copies of them')
    .addHelpText('after', fromPoint)
    .option('--isolated', 'start it without network access and host devices, to test the backup')
    .action(
      lazyClusterAction(async () => (await import('../backup/restore.ts')).restoreBackup, maxTimeoutMs),
    );
  addBackupFileCommands(backup, addChoice);
  addKeyOptions(backup.command('store <file>', { isDefault: true }), '; default: store-backup.key')
    .description(
      'write only the store to a file, for "musterd cluster restore"; the word "store" is optional',
    )
    .action(
      lazyAction(async () => {
        const { takeBackup, runBareBackupCommand } = await import('../backup/store-backup.ts');
        return backup.args[0] === 'store' ? takeBackup : runBareBackupCommand;
      }),
    );
}

function addScheduleCommands(backup: Command): void {
  const load = () => import('../backup/schedules.ts');
  addKeyOptions(addSettings(backup.command('create <name> <place>')), '; default: backup-NAME.key')
    .description('create a backup schedule')
    .option('--member <member>', 'the member that writes the backups; a directory must be on that member')
    .addHelpText('after', places)
    .action(lazyClusterAction(async () => (await load()).createSchedule));
  addKeyOptions(addSettings(backup.command('set <name>')))
    .description(
      'change the encryption or format of a schedule, or its times, retention, selection or drills, for which an empty value restores the default',
    )
    .action(lazyClusterAction(async () => (await load()).changeSchedule));
  backup
    .command('run <name>')
    .description('run a backup now')
    .addOption(noWaitOption())
    .action(lazyClusterAction(async () => (await load()).runSchedule, maxTimeoutMs));
  backup
    .command('drill <name>')
    .description('test the newest backup now: restore, start and probe some instances without a network')
    .addOption(noWaitOption())
    .action(lazyClusterAction(async () => (await import('../backup/drill.ts')).runDrill, maxTimeoutMs));
  backup
    .command('suspend <name>')
    .description('suspend a schedule')
    .action(lazyClusterAction(async () => (await load()).suspendSchedule));
  backup
    .command('resume <name>')
    .description('resume a schedule')
    .action(lazyClusterAction(async () => (await load()).resumeSchedule));
  backup
    .command('delete <name>')
    .alias('rm')
    .description('delete a schedule, and keep its backups')
    .action(lazyClusterAction(async () => (await load()).deleteSchedule));
}

function addSettings(command: Command): Command {
  const readPeriods = readCount(10_000);
  return command
    .option(
      '--schedule <cron>',
      'cron schedule in UTC, such as "0 3 * * *" or @daily; default: only on request',
    )
    .option(
      '--keep <count>',
      'number of complete backups to keep; default 7, or 1 with the next three flags',
      readCount(999_999),
    )
    .option('--keep-daily <count>', 'also keep the newest backup of this many days', readPeriods)
    .option('--keep-weekly <count>', 'also keep the newest backup of this many weeks', readPeriods)
    .option('--keep-monthly <count>', 'also keep the newest backup of this many months', readPeriods)
    .option(
      '--lock-days <days>',
      'lock the backups in S3 for this many days, or "" for none; a lock cannot be shortened',
      readCount(maxLockDays),
    )
    .option('--namespaces <names>', 'back up only these namespaces, separated by commas')
    .option('-l, --selector <labels>', 'back up only what has these labels, as KEY=VALUE,...')
    .option(
      '--drill <cron>',
      'when to test the newest backup by restoring instances; default: only on request',
    )
    .option('--drill-sample <count>', 'number of instances in each drill; default 1', readCount(20))
    .addOption(
      new Option(
        '--backup-format <format>',
        'incremental needs restic; default for a new schedule: incremental',
      ).choices(['incremental', 'full']),
    );
}

function addKeyOptions(command: Command, defaultNote = ''): Command {
  return command
    .option(
      '--key-file <file>',
      `encrypt with the age key in this file, which is created if it does not exist${defaultNote}`,
    )
    .addOption(
      new Option('--encryption <choice>', 'use no key, so that any reader gets every Secret and the CA key')
        .choices(['none'])
        .conflicts('keyFile'),
    );
}

function addChoice(command: Command): Command {
  return command
    .option('--id <backup>', 'the backup to use; default: the newest, unless it is partial')
    .option('--key-file <file>', 'the key of an encrypted backup')
    .addOption(listDigestOption())
    .addHelpText('after', places);
}

/** Returns a parser for a flag that takes a count. An empty value restores the default. */
function readCount(max: number): (text: string) => number | '' {
  return (text) => (text === '' ? '' : readNumber(1, max)(text));
}
