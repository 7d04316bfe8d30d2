import type { RuntimeSpec } from '../../driver.ts';

type Versioned = Pick<RuntimeSpec, 'machine'>;

export function isVersion1({ machine }: Versioned): boolean {
  return machine?.version === undefined;
}

/**
 * Returns the number of queues of the SCSI controller and of each NIC. The number is fixed, because it cannot change when CPUs
 * are added, and must be the same on the target of a live move. A guest uses at most one queue for each CPU.
 */
export function countQueues(spec: Versioned): number {
  return isVersion1(spec) ? 1 : 4;
}

/** Whether the VM has the devices that the agent loaders of LXD's and Incus' images look for. The agent runs only on Linux. */
export function hasAgentLoader(spec: Versioned): boolean {
  return !isVersion1(spec) && spec.machine?.isWindows !== true;
}

/**
 * Lists the settings that the guest can see, for the comparison with saved memory. Empty for every VM of an earlier release.
 */
export function listGuestVisibleSettings({ machine }: Versioned): readonly string[] {
  return [
    ...(machine?.version === undefined ? [] : [`version ${machine.version}`]),
    ...(machine?.hasBios === true ? ['BIOS'] : []),
    ...(machine?.isWindows === true ? ['Windows'] : []),
  ];
}
