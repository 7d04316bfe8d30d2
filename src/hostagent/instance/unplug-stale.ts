import { isDeepStrictEqual } from 'node:util';
import { wantsRunning } from '../../api/defaults.ts';
import type { InstanceAgentDeps } from './instance-agent-deps.ts';
import { listLostCards } from './network-ports.ts';
import type { Pass } from './pass.ts';
import { listSoundDevices, type InstanceWorld } from './resolve-instance.ts';
import { takeSteps } from './take-steps.ts';

/**
 * An instance whose spec cannot be carried out keeps the devices that it has. Its network follows the spec all the same, and
 * lends an address that was given up to a neighbour. So nat that is not asked for any more ends before anything can fail,
 * and so does a card that has lost its place.
 */
export async function unplugStale(
  deps: InstanceAgentDeps,
  pass: Pass,
  world: InstanceWorld,
  signal: AbortSignal,
): Promise<void> {
  const { hostName: name, observed, stored } = pass;
  const { runsWith, state } = observed ?? {};
  if (state !== 'Running' || runsWith === undefined) return;
  const proxies = runsWith.devices.filter((device) => 'natRules' in device);
  const sound = proxies.length === 0 ? [] : listSoundDevices(stored, world);
  // Otherwise the plan takes them out. A guest that holds on to one must not keep itself from being stopped.
  const isStuck = pass.resolution.kind === 'blocked' && wantsRunning(stored.spec);
  const stale = [
    ...proxies.filter((proxy) => !sound.some((device) => isDeepStrictEqual(device, proxy))),
    ...(isStuck ? listLostCards(stored, runsWith.devices, deps.informers.networks.list(), world) : []),
  ];
  if (stale.length === 0) return;
  pass.plan = { steps: stale.map((device) => ({ action: 'unplug', name, device })) };
  await takeSteps(deps, pass, signal);
  pass.observed = await deps.driver.observe(name, signal);
}
