import { UsageError } from '../base/usage-error.ts';
import type { LxdConfigMap } from './lxd-objects.ts';

/** Returns the limits of a type such as `c1.5-m4`, in CPUs and GB. LXD downloads the types of clouds, which Muster does not. */
export function readInstanceType(type: string | undefined): LxdConfigMap {
  if (type === undefined) return {};
  const [, cpus = 0, memory = 0] =
    /^(?:c([\d.]{1,9})(?:-|$))?(?:m([\d.]{1,9}))?$/.exec(type)?.map((one) => Number(one || 0)) ?? [];
  if (!(cpus + memory > 0))
    throw new UsageError(
      'Muster has no named instance types; write CPUs and GB of memory above 0, such as c2-m4',
    );
  const percent = Math.floor((cpus / Math.ceil(cpus)) * 100);
  return {
    ...(cpus > 0 && { 'limits.cpu': `${Math.ceil(cpus)}` }),
    ...(percent < 100 && { 'limits.cpu.allowance': `${percent}%` }),
    ...(memory > 0 && { 'limits.memory': `${Math.floor(memory * 1_024)}MB` }),
  };
}
