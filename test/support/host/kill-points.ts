import type { Host } from '../../../src/hostagent/host/host.ts';
import type { StorageDriver } from '../../../src/hostagent/storage/driver.ts';

/** A step of one of the host's drivers, and on which side of it the process ends: `before createVolume`. */
export type KillPoint = `${'after' | 'before'} ${KillableStep}`;
type KillableStep =
  | 'createSnapshot'
  | 'createVolume'
  | 'define'
  | 'delete'
  | 'deleteSnapshot'
  | 'deleteVolume'
  | 'kill'
  | 'plug'
  | 'restoreSnapshot'
  | 'start'
  | 'unplug';

/** The same host, on which this process is killed at one point, as by a power failure. */
export function killAt(host: Host, point: string | undefined): Host {
  if (point === undefined) return host;
  const guard = async (action: string, apply: () => Promise<void>): Promise<void> => {
    if (point === `before ${action}`) process.kill(process.pid, 'SIGKILL');
    await apply();
    if (point === `after ${action}`) process.kill(process.pid, 'SIGKILL');
  };
  const { instances } = host;
  const guardStorage = (driver: StorageDriver): StorageDriver =>
    new Proxy(driver, {
      get: (target, key) =>
        key === 'apply'
          ? (...args: Parameters<StorageDriver['apply']>) =>
              guard(args[1].action, () => target.apply(...args))
          : bind(target, key),
    });
  return {
    ...host,
    storage: { btrfs: guardStorage(host.storage.btrfs), dir: guardStorage(host.storage.dir) },
    instances: new Proxy(instances, {
      get: (target, key) =>
        key === 'apply'
          ? (...args: Parameters<typeof instances.apply>) =>
              guard(args[0].action, () => target.apply(...args))
          : bind(target, key),
    }),
  };
}

function bind(target: object, key: string | symbol): unknown {
  const value: unknown = Reflect.get(target, key);
  return typeof value === 'function' ? (value.bind(target) as unknown) : value;
}
