import { type Command, Option } from 'commander';
import { listDigestOption } from '../../../backup/lock/list-digest-option.ts';
import type { StatusFlags } from '../status.ts';
import type { ConfirmedFlags } from './confirm.ts';
import type { RestoreFlags } from './restore.ts';

interface DataDirFlag {
  readonly dataDir: string;
}

/** Adds `musterd cluster …`, the recovery commands for when the API is down. Each action imports only what it needs. */
export function addDisasterCommands(program: Command, dataDirOption: () => Option): void {
  const cluster = program.command('cluster').description('inspect and recover the database');
  cluster
    .command('list-database')
    .alias('ls')
    .description('list the database members, as this member knows them')
    .addOption(dataDirOption())
    .addOption(new Option('-o, --output <form>', 'output format').choices(['text', 'json']).default('text'))
    .action(async (flags: StatusFlags) => {
      const { listDatabase } = await import('./list-database.ts');
      await listDatabase(flags);
    });
  cluster
    .command('recover-from-quorum-loss')
    .description('recover the cluster from this stopped member after quorum is permanently lost')
    .addOption(dataDirOption())
    .option('-y, --yes', 'do not ask for confirmation')
    .action(async (flags: ConfirmedFlags) => {
      const { recoverFromQuorumLoss } = await import('./recover.ts');
      await recoverFromQuorumLoss(flags);
    });
  cluster
    .command('restore <backup>')
    .description(
      'restore a cluster on this host as its first member, from a backup directory, bucket or store file',
    )
    .addOption(dataDirOption())
    .requiredOption(
      '--name <name>',
      'name of this member; if the backup has a member with this name, it replaces that member',
    )
    .requiredOption('--address <host:port>', 'address at which other members and clients reach this member')
    .option('--listen <host:port>', 'listen address, if it differs from the address')
    .option('--id <backup>', 'the backup to use; default: the newest, unless it is partial')
    .option('--key-file <file>', 'the key of an encrypted backup')
    .addOption(listDigestOption())
    .option(
      '--rejoin <members>',
      'the members that may join again with their pre-shared keys, separated by commas; all other keys of members are revoked',
      (names: string, earlier: readonly string[] | undefined) => [...(earlier ?? []), ...names.split(',')],
    )
    .action(async (file: string, flags: RestoreFlags) => {
      const { restoreBackup } = await import('./restore.ts');
      await restoreBackup(file, flags);
    });
  addEditCommands(cluster, dataDirOption);
}

function addEditCommands(cluster: Command, dataDirOption: () => Option): void {
  cluster
    .command('show')
    .description('print the member list that "edit" changes')
    .addOption(dataDirOption())
    .action(async (flags: DataDirFlag) => {
      const { showCluster } = await import('./edit.ts');
      await showCluster(flags);
    });
  cluster
    .command('edit')
    .description(
      'edit member addresses and roles on this stopped member as YAML, in $EDITOR or from standard input',
    )
    .addOption(dataDirOption())
    .option('-y, --yes', 'do not ask for confirmation')
    .action(async (flags: ConfirmedFlags) => {
      const { editCluster } = await import('./edit.ts');
      await editCluster(flags);
    });
  cluster
    .command('remove-raft-node <address-or-id>')
    .description('remove a leftover Raft node from the running cluster')
    .addOption(dataDirOption())
    .option('-y, --yes', 'do not ask for confirmation')
    .action(async (node: string, flags: ConfirmedFlags) => {
      const { removeRaftNode } = await import('./remove-raft-node.ts');
      await removeRaftNode(node, flags);
    });
}
