import type { Run } from './plan-runs.ts';
import type { TestOptions } from './read-options.ts';

/** The runs that need more than `scripts/setup long` installs, by the script that installs it. */
export const extraSetup: Readonly<Record<string, readonly string[]>> = {
  'install-conda-tools': [
    'long/backups/backup-faults.test.ts',
    'long/backups/restic-reader.test.ts',
    'long/backups/slow-destination.test.ts',
    'long/clients/admission-policies.test.ts',
    'long/clients/argocd.test.ts',
    'long/clients/log-and-metric-tools.test.ts',
    'long/clients/opentofu.test.ts',
    'long/clients/pages.test.ts',
    'long/declared/failover-argocd.test.ts',
    'long/hosts/stock-host.test.ts',
    'long/instances/compose-reference.test.ts',
  ],
  'build-zfs': [
    'long/storage/encrypted-pools.test.ts',
    'long/storage/guest-member.test.ts',
    'long/storage/guest-power-cuts.test.ts',
    'long/storage/zfs-incremental.test.ts',
    'long/storage/zfs-killed.test.ts',
    'long/storage/zfs.test.ts',
  ],
};

/** Returns the scripts in `scripts/`, with their arguments, that install what the runs need. */
export function listSetupSteps(
  suite: TestOptions['suite'],
  runs: readonly Run[],
): readonly (readonly string[])[] {
  const extents = runs.map(({ level }) => level.setup ?? 'full');
  const largest = (['long', 'full', 'tests'] as const).find((extent) => extents.includes(extent)) ?? 'basic';
  const steps = [['setup', largest]];
  for (const [script, names] of Object.entries(extraSetup)) {
    const isForSuite = suite === 'long' && script === 'install-conda-tools';
    if (isForSuite || runs.some(({ name }) => names.includes(name))) steps.push([script]);
  }
  return steps;
}
