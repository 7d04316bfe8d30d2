import type { FenceDevice } from '../../api/generated/fence-device.ts';
import { describeError } from '../../base/describe-error.ts';
import type { FenceGroup } from '../../reconcilers/healing/fence-groups.ts';
import type { FenceAgents } from './fence-agents.ts';

/** Resolves when all devices of the group are off at the same time. */
export async function powerOffFenceDeviceGroup(
  { readPower, switchOff }: FenceAgents,
  group: FenceGroup,
  signal: AbortSignal,
): Promise<void> {
  await runOnEachFenceDevice(group, (device) => switchOff(device, signal));
  // Check the earlier outlets again, because one that came back on before the last one went off has kept the host
  // running.
  await runOnEachFenceDevice(group.slice(0, -1), async (device) => {
    if ((await readPower(device, signal)) === 'on') throw new Error('it is on again');
  });
}

/**
 * Runs on each device in turn, because a power strip may allow only one session. Stops at the first failure, and names
 * its device.
 */
export async function runOnEachFenceDevice(
  devices: readonly FenceDevice[],
  act: (device: FenceDevice) => Promise<unknown>,
): Promise<void> {
  for (const device of devices) {
    await act(device).catch((error: unknown) => {
      throw new Error(`fence device ${device.metadata.name}: ${describeError(error)}`);
    });
  }
}
