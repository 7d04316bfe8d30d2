import { isJsonObject } from '../../base/json-object.ts';
import type { LxdObjectBase, LxdConfigMap } from '../../lxd/lxd-objects.ts';
import { preAdoptionSettingsKey } from '../../lxd/translate-config.ts';

/** The original settings of a source object that `muster adopt` changed. They are stored in that object, in the same write. */
export interface SavedSourceConfig {
  /** An empty value means that the key was not set. */
  readonly config: LxdConfigMap;
  readonly wasRunning?: boolean;
}

// Only these keys are restored: any user who may edit an instance can write the saved config, even in a restricted project.
const changedKeys = /^(boot\.autostart|linux\.kernel_modules|raw\.qemu|ipv[46]\.[\w.]+)$/;

const modulesKey = 'linux.kernel_modules';
/** The name of a kernel module that does not exist. An original that requires it cannot start. */
export const startBlockingKernelModule = 'adopted-by-muster';

export function readSavedSourceConfig({
  config,
}: Pick<LxdObjectBase, 'config'>): SavedSourceConfig | undefined {
  try {
    const kept: unknown = JSON.parse(config?.[preAdoptionSettingsKey] ?? '');
    if (!isJsonObject(kept) || !isJsonObject(kept['config'])) return undefined;
    const values = Object.entries(kept['config']).filter(
      (entry): entry is [string, string] => changedKeys.test(entry[0]) && typeof entry[1] === 'string',
    );
    return { config: Object.fromEntries(values), wasRunning: kept['wasRunning'] === true };
  } catch {
    return undefined;
  }
}

/** Returns the keys to write for a reversible change. The values saved by earlier changes are kept. */
export function buildReversibleConfigChange(
  object: Pick<LxdObjectBase, 'config'>,
  changes: LxdConfigMap,
  wasRunning?: boolean,
): LxdConfigMap {
  const before = Object.fromEntries(Object.keys(changes).map((key) => [key, object.config?.[key] ?? '']));
  const earlier = readSavedSourceConfig(object);
  const kept = { config: { ...before, ...earlier?.config }, wasRunning: earlier?.wasRunning ?? wasRunning };
  return { ...changes, [preAdoptionSettingsKey]: JSON.stringify(kept) };
}

export function configBeforeAdoption(object: Pick<LxdObjectBase, 'config'>): LxdConfigMap {
  const { [modulesKey]: modules, ...kept } = readSavedSourceConfig(object)?.config ?? {};
  // Trust the saved `linux.kernel_modules` only while the real key has the blocking value. Those modules get a host access
  // grant, and a user who may not set the real key could otherwise forge the saved one.
  const isBlocked = object.config?.[modulesKey] === startBlockingKernelModule && modules !== undefined;
  const config = { ...object.config, ...kept, ...(isBlocked && { [modulesKey]: modules }) };
  return Object.fromEntries(
    Object.entries(config).filter(([key, value]) => key !== preAdoptionSettingsKey && value !== ''),
  );
}
