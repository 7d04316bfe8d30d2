import { cloudInitIdAnnotation } from '../../api/instance/adoption.ts';
import { systemClock } from '../../base/clock.ts';
import { describeError } from '../../base/describe-error.ts';
import type { LxdObjectBase, LxdInstance, LxdConfigMap } from '../../lxd/lxd-objects.ts';
import { preAdoptionSettingsKey } from '../../lxd/translate-config.ts';
import {
  startBlockingKernelModule,
  buildReversibleConfigChange,
  readSavedSourceConfig,
} from './kept-config.ts';
import { LxdError } from './lxd-api.ts';
import type { Adoption } from './open-adoption.ts';
import { isInstance, type Disk, type PlannedInstance } from './plan.ts';
import { defaultProject, idKey } from './read-inventory.ts';

type OldSide = Pick<Adoption, 'api' | 'lasting' | 'signal'>;

const shutdownSeconds = 120;
const maxIdBytes = 256;

/** Returns the LXD API path of the original instance or volume, or of one of its subresources. */
export function pathOf(disk: Disk, below = '', query = ''): string {
  const { project, pool, original } = disk;
  const name = encodeURIComponent(original.name);
  const isOnMember = !isInstance(disk) && !['', 'none'].includes(original.location ?? '');
  const words = [
    `project=${encodeURIComponent(project)}`,
    ...(isOnMember ? [`target=${encodeURIComponent(original.location ?? '')}`] : []),
    ...(query === '' ? [] : [query]),
  ];
  const path = isInstance(disk)
    ? `/instances/${name}`
    : `/storage-pools/${encodeURIComponent(pool)}/volumes/custom/${name}`;
  return `${path}${below}?${words.join('&')}`;
}

export function readSourceObject({ api, signal }: OldSide, disk: Disk): Promise<LxdInstance> {
  return api.get(pathOf(disk), signal);
}

export function isStopped({ status }: LxdInstance): boolean {
  return status === 'Stopped';
}

/** Stops the original, and prevents both autostart and a manual start. Returns whether it was running. */
export async function stopAndDisableSource(
  side: OldSide,
  instance: PlannedInstance,
  isForced: boolean,
): Promise<boolean> {
  const { api, lasting } = side;
  const found = await readSourceObject(side, instance);
  await setConfig(
    side,
    instance,
    buildReversibleConfigChange(found, { 'boot.autostart': 'false' }, !isStopped(found)),
  );
  // Read the state again, because the write above has waited for any stop that was in progress.
  if (!isStopped(await readSourceObject(side, instance))) {
    // A frozen instance would not react to the shutdown request.
    if (found.status === 'Frozen')
      await api.change('PUT', pathOf(instance, '/state'), { action: 'unfreeze' }, lasting);
    console.error(`${found.name}: stopping the original`);
    const stop = { action: 'stop', timeout: shutdownSeconds, force: isForced };
    // Wait even after Ctrl-C: the instance would continue to shut down, and stay stopped.
    await api.change('PUT', pathOf(instance, '/state'), stop, lasting).catch((cause: unknown) => {
      throw new Error(`${found.name} did not shut down; --force kills it`, { cause });
    });
  }
  const stopped = await readSourceObject(side, instance);
  // Most LXD releases have no key that forbids a start, so set a bad value that fails the start and names the cause.
  const bolt =
    found.type === 'virtual-machine'
      ? { 'raw.qemu': '-adopted-by-muster' }
      : { 'linux.kernel_modules': startBlockingKernelModule };
  await setConfig(side, instance, buildReversibleConfigChange(stopped, bolt)).catch((error: unknown) => {
    if (!(error instanceof LxdError)) throw error;
    console.error(`cannot block the original of ${found.name} from starting: ${describeError(error)}`);
  });
  return readSavedSourceConfig(stopped)?.wasRunning === true;
}

/** Restores the settings that blocked the original from starting, and starts the original if it was running before. */
export async function reenableSource(side: OldSide, instance: PlannedInstance): Promise<void> {
  const found = await readSourceObject(side, instance);
  const kept = readSavedSourceConfig(found);
  if (kept === undefined) return;
  await setConfig(side, instance, kept.config);
  if (kept.wasRunning === true && isStopped(await readSourceObject(side, instance)))
    await side.api.change('PUT', pathOf(instance, '/state'), { action: 'start' }, side.signal);
  // Clear the saved config last, so that a run that is interrupted earlier can be repeated.
  await setConfig(side, instance, { [preAdoptionSettingsKey]: '' });
}

/** Stores the server's ID in the source. Later runs find the adopted objects by this ID. */
export async function storeServerId({ api, inventory, signal }: Adoption): Promise<void> {
  const path = `/projects/${defaultProject}`;
  const { description, config } = await api.get<LxdObjectBase>(path, signal);
  if (config?.[idKey] === undefined)
    await api.change(
      'PUT',
      path,
      { description, config: { ...config, [idKey]: inventory.server.id } },
      signal,
    );
}

/** Retries while the instance is busy: a shutdown continues after its run is killed, and for a while after it has failed. */
async function setConfig(
  { api, signal }: OldSide,
  instance: PlannedInstance,
  config: LxdConfigMap,
): Promise<void> {
  for (let seconds = 0; ; seconds += 1) {
    try {
      await api.change('PATCH', pathOf(instance), { config }, signal);
      return;
    } catch (error) {
      if (!describeError(error).includes('is busy') || seconds > 2 * shutdownSeconds) throw error;
    }
    await systemClock.sleep(1_000, signal);
  }
}

/**
 * Returns an annotation with cloud-init's instance ID, or none if cloud-init never ran. The guest's file is preferred, because
 * the ID may come from a seed on the disk instead of the daemon.
 */
export async function readCloudInitId(
  { api, signal }: OldSide,
  instance: PlannedInstance,
): Promise<LxdConfigMap> {
  const { type, config } = instance.original;
  const file = await api
    .open(pathOf(instance, '/files', 'path=/var/lib/cloud/data/instance-id'), signal)
    .catch((error: unknown) => {
      if (error instanceof LxdError) return undefined;
      throw error;
    });
  const isSmall = Number(file?.headers['content-length']) <= maxIdBytes;
  const told = file !== undefined && isSmall ? (await file.toArray()).join('').trim() : undefined;
  file?.destroy();
  // A VM's files are read by its agent, which may not be running.
  const id = told ?? (type === 'virtual-machine' ? config?.['volatile.cloud-init.instance-id'] : undefined);
  return id !== undefined && /^[\w.:-]+$/.test(id) ? { [cloudInitIdAnnotation]: id } : {};
}
