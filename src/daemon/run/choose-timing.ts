import type { ConsensusTiming } from '../../consensus/consensus.ts';

/**
 * A read lease relies on the clock, which stops while a VM is paused or migrated. So a member has one by default only if its
 * CPU shows that it is no VM. `cpuInfo` is the text of /proc/cpuinfo.
 */
export function chooseTiming(configured: ConsensusTiming | undefined, cpuInfo: string): ConsensusTiming {
  const isPhysical = /^flags\s*:(?!.*\bhypervisor\b)/m.test(cpuInfo);
  return { ...(!isPhysical && { readLeaseMs: 0 }), ...configured };
}
