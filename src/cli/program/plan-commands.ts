import { Option, type Command } from 'commander';
import { planSeverities } from '../../api/plan.ts';
import { addNamespacedCommand, lazyClusterAction, listOption } from './flags.ts';

// The timeout allows for the server's deadline of a minute, and for reading the files before that.
const planMs = 120_000;

const exitCodes = `
Exit code: 0 if no effect is more severe than --allow. Otherwise 3 for changes, 4 for disruption
(a restart, stop or move), 5 for data loss, and 6 if an object is refused, blocked or does not fit.
1 and 2 mean that there is no plan.`;

export function addPlanCommand(program: Command): void {
  addNamespacedCommand(program, 'plan', 'show what applying manifests would do, without changing anything')
    .addOption(
      listOption('-f, --filename <file>', 'a manifest, a directory of them, or - for standard input'),
    )
    .option('-R, --recursive', 'also read subdirectories')
    .option('--server-side', 'plan "kubectl apply --server-side"')
    .option('--field-manager <name>', 'the field manager for --server-side; default kubectl')
    .option('--force-conflicts', 'with --server-side, take over the fields of other managers')
    .option('--prune <selector>', 'also delete the objects with these labels that are not in the files')
    .option('--repository <name>', 'apply and prune a directory as this GitRepository would')
    .option('--decryption-secret <name>', 'without --repository, a Secret whose age keys decrypt SOPS files')
    .addOption(
      new Option('--allow <level>', 'the most severe level that exits with 0')
        .choices(planSeverities.slice(0, -1))
        .default('changes'),
    )
    .addOption(
      new Option('-o, --output <form>', 'output format')
        .choices(['table', 'json', 'yaml', 'markdown'])
        .default('table'),
    )
    .addHelpText('after', exitCodes)
    .action(lazyClusterAction(async () => (await import('../plan.ts')).printPlan, planMs));
}
