import { type Command, Option } from 'commander';
import { doesInCluster, longestMs } from './flags.ts';

export function addAuditCommand(program: Command): void {
  program
    .command('audit')
    .description('who changed what, when and from where: the logs of all members, oldest first')
    .option(
      '-n, --namespace <namespace>',
      "only there; by default the whole cluster, or for a tenant the kubeconfig's",
    )
    .option('--user <user>', 'who sent it, or for whom')
    .option('--kind <kind>', 'as kubectl calls it, such as instance')
    .option('--name <name>', 'of the object')
    .option('--verb <verbs>', 'create, update, patch, delete, ..., joined by commas')
    .option('--since <time>', 'such as 2027-01-31T12:00:00Z, or how long ago: 30m, 2h, 7d')
    .option('--denied', 'only what was refused for want of a login or a right, or by a limit')
    .option('-f, --follow', 'go on with what comes; without --since, show only that')
    .addOption(
      new Option('-o, --output <form>', 'json is one object a line')
        .choices(['table', 'json'])
        .default('table'),
    )
    .addHelpText('after', '\nExit code 3: the log of a member is missing.')
    .action(doesInCluster(async () => (await import('../commands/auth/audit.ts')).printAudit, longestMs));
}
