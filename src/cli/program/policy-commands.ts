import { type Command, Option } from 'commander';
import { addNamespacedCommand, lazyClusterAction } from './flags.ts';

export function addPolicyCommands(program: Command): void {
  const policy = program.command('policy').description('check objects against the admission policies');
  addNamespacedCommand(
    policy,
    'violations [policy]',
    'list the existing objects that a bound policy would not admit',
  )
    .option('-A, --all-namespaces', 'check all namespaces, and the objects without one')
    .addOption(new Option('-o, --output <form>', 'output format').choices(['table', 'json']).default('table'))
    .action(lazyClusterAction(async () => (await import('../policy-violations.ts')).printPolicyViolations));
}
