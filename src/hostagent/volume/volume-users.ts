import type { InstanceDriver } from '../instance/driver.ts';

/** Instances that run with a volume, by their names on this host. `path` is where its files are. */
export async function listVolumeUsers(
  driver: Pick<InstanceDriver, 'list' | 'observe'>,
  path: string,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const names = await driver.list(signal);
  const observed = await Promise.all(names.map((name) => driver.observe(name, signal)));
  return observed
    .filter((seen) => seen !== undefined)
    .filter(({ state, runsWith }) => {
      const devices = state === 'Stopped' ? [] : (runsWith?.devices ?? []);
      return devices.some((device) => 'base' in device && device.base === path);
    })
    .map(({ name }) => name);
}
