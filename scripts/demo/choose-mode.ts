import { UsageError } from '../../src/base/usage-error.ts';

export type DemoMode = 'real' | 'simulated';

interface Situation {
  readonly requested: DemoMode | undefined;
  /** The mode of the cluster in `.muster/`. */
  readonly existing: DemoMode | undefined;
  readonly missingPrivileges: readonly string[];
}

/** A cluster keeps its mode: real drivers would act on the manifests that were only meant to be tried. */
export function chooseMode({ requested, existing, missingPrivileges }: Situation): DemoMode {
  const mode = requested ?? existing ?? (missingPrivileges.length === 0 ? 'real' : 'simulated');
  if (existing !== undefined && existing !== mode)
    throw new UsageError(
      `the cluster in .muster/ is ${existing}, and cannot become ${mode}; remove it first: npm run stop -- --purge`,
    );
  if (mode === 'real' && missingPrivileges.length > 0)
    throw new UsageError(
      `cannot manage a real cluster: this process lacks ${missingPrivileges.join('; ')}. ` +
        'Run the command with those privileges, or simulate a cluster in another checkout',
    );
  return mode;
}
