import { Option, type Command } from 'commander';
import { addNamespacedCommand, lazyClusterAction, maxTimeoutMs, readNumber } from './flags.ts';

const load = () => import('../rollout.ts');

/** `muster rollout …`: the updates of an InstanceSet. */
export function addRolloutCommands(program: Command): void {
  const rollout = program
    .command('rollout')
    .description('follow, undo and control the updates of an InstanceSet');
  const add = (verb: string, description: string): Command =>
    addNamespacedCommand(rollout, `${verb} <set>`, description);
  const outputOption = (): Option =>
    new Option('-o, --output <form>', 'output format').choices(['table', 'json', 'yaml']).default('table');
  add('status', 'wait until the rollout is complete or has failed, and print its progress')
    .option('--timeout <duration>', 'how long to wait, such as 90s, 5m or 1h; at most 24h', '1h')
    .option('--no-wait', 'print the current state, and return')
    .addOption(outputOption())
    .addHelpText(
      'after',
      '\nExit code: 0 complete, 1 failed or stalled, 3 paused, or still in progress after the wait.',
    )
    .action(lazyClusterAction(async () => (await load()).showStatus, maxTimeoutMs));
  add('history', 'list the revisions of the template')
    .option('--revision <number>', 'print the template of this revision', readNumber(1, 1e9))
    .addOption(outputOption())
    .action(lazyClusterAction(async () => (await load()).showHistory));
  add('undo', 'roll out a former template; under Replace, this erases the root disks')
    .option(
      '--to-revision <number>',
      'default: the last one that was completely rolled out before this one',
      readNumber(1, 1e9),
    )
    .action(lazyClusterAction(async () => (await load()).undoRollout));
  add('restart', 'restart the running instances in turn, and keep their disks').action(
    lazyClusterAction(async () => (await load()).restartReplicas),
  );
  add('pause', 'hold rollouts and restarts').action(
    lazyClusterAction(async () => (await load()).pauseRollout),
  );
  add('resume', 'continue a paused rollout').action(
    lazyClusterAction(async () => (await load()).resumeRollout),
  );
  add('retry', 'try a failed in-place rollout again').action(
    lazyClusterAction(async () => (await load()).retryRollout),
  );
}
