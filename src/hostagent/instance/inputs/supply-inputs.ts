import { hasInputs } from '../backend/has-inputs.ts';
import type { Uses } from '../instance-tools.ts';
import type { Pass } from '../pass.ts';

export type InputDeps = Uses<'driver' | 'inputSources'>;

/** Sets `pass.inputs`. */
export async function readInputs({ inputSources }: InputDeps, pass: Pass): Promise<void> {
  const { observed, resolution, stored, world } = pass;
  // Leave the inputs unchanged while a profile is missing, because the instance would otherwise lose that profile's
  // files.
  if (resolution.kind === 'blocked' && resolution.reason === 'ProfileNotFound') return;
  const inputs = await inputSources.resolve(stored, world.getProfile);
  const known = resolution.kind === 'resolved' ? resolution : resolution.meanwhile;
  if ([known?.parts.inputs, observed?.spec, observed?.runsWith].some(hasInputs)) pass.inputs = inputs;
}

/** Gives a running instance the current values, and removes those of a stopped instance from the host. */
export async function supplyInputs({ driver }: InputDeps, pass: Pass, signal: AbortSignal): Promise<void> {
  const { hostName, inputs, observed } = pass;
  if (observed?.state === 'Stopped') await driver.supply(hostName, undefined, signal);
  if (observed?.state !== 'Running' || inputs === undefined) return;
  await driver.supply(hostName, inputs.values, signal);
  if (observed.spec?.machine !== undefined) pass.observed = await driver.observe(hostName, signal);
}
