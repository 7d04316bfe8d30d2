import { isDeepStrictEqual } from 'node:util';
import type { Pass } from '../pass.ts';
import { applyPlan, type ApplyPlanDeps } from '../apply-plan.ts';
import { listSoundDevices } from './resolve-instance.ts';

/**
 * Removes outdated NAT proxies before any step can fail. An instance whose spec cannot be applied keeps its
 * devices, but its network still follows the spec, and may lease a released address to another instance.
 */
export async function endStaleNat(deps: ApplyPlanDeps, pass: Pass, signal: AbortSignal): Promise<void> {
  const { hostName: name, observed, stored, world } = pass;
  const { runsWith, state } = observed ?? {};
  if (state !== 'Running' || runsWith === undefined) return;
  const proxies = runsWith.devices.filter((device) => 'natRules' in device);
  if (proxies.length === 0) return;
  const sound = listSoundDevices(stored, world);
  const stale = proxies.filter((proxy) => !sound.some((device) => isDeepStrictEqual(device, proxy)));
  if (stale.length === 0) return;
  pass.plan = { steps: stale.map((device) => ({ action: 'unplug', name, device })) };
  await applyPlan(deps, pass, signal);
  pass.observed = await deps.driver.observe(name, signal);
}
