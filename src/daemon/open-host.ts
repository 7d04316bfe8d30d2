import { findLxcfsDirectory } from '../base/lxcfs.ts';
import { createHost, type DriverFamily, type Host, type HostDeps } from '../hostagent/host/host.ts';

export async function openHost(drivers: DriverFamily, given: HostDeps): Promise<Host> {
  const deps: HostDeps = {
    ...given,
    lxcfsDirectory: findLxcfsDirectory(process.env),
  };
  if (drivers === 'real') return createHost(deps);
  if (drivers === 'isolated') {
    const { createIsolatedHost } = await import('../hostagent/sim/create-isolated-host.ts');
    return createIsolatedHost(deps);
  }
  const { createSimHost } = await import('../hostagent/sim/create-sim-host.ts');
  return createSimHost(deps);
}
