import { type Command, Option } from 'commander';
import { lazyClusterAction, maxTimeoutMs } from './flags.ts';

export function addAuditCommand(program: Command): void {
  program
    .command('audit')
    .description('show the audit logs of all members, oldest first')
    .option(
      '-n, --namespace <namespace>',
      "only this namespace; default: the whole cluster, or a tenant's own namespace",
    )
    .option('--user <user>', 'only requests by this user, or impersonating this user')
    .option('--kind <kind>', 'only this kind, as kubectl names it, such as instance')
    .option('--name <name>', 'only objects with this name')
    .option('--verb <verbs>', 'only these verbs, separated by commas: create, update, patch, delete, ...')
    .option('--since <time>', 'such as 2027-01-31T12:00:00Z, or how long ago: 30m, 2h, 7d')
    .option('--denied', 'only requests that were refused by authentication, authorization or a limit')
    .option('-f, --follow', 'follow new entries; without --since, show only new entries')
    .addOption(
      new Option('-o, --output <form>', 'output format; json prints one object per line')
        .choices(['table', 'json'])
        .default('table'),
    )
    .addHelpText('after', '\nExit code 3: the log of a member is missing.')
    .action(lazyClusterAction(async () => (await import('../audit/audit.ts')).printAudit, maxTimeoutMs));
}
