import { apiError } from '../api/api-error.ts';
import type { Instance } from '../api/generated/instance.ts';
import { instances, storageVolumes } from '../api/generated/resources.ts';
import type { StorageVolume } from '../api/generated/storage-volume.ts';
import { adoptionHold, type DiskFillProgress, type DiskFillQuery } from '../api/instance/adoption.ts';
import { musterGroup } from '../api/meta.ts';
import { mastersGroup } from '../api/names.ts';
import type {
  StreamedSubresource,
  SubresourceRequest,
} from '../apiserver/subresources/streamed-subresource.ts';
import { describeError } from '../base/describe-error.ts';
import { uidOf } from '../hostagent/shared/agent-tools.ts';
import type { Host } from '../hostagent/host/host.ts';
import { instanceHostName, volumeName } from '../hostagent/shared/instance-names.ts';
import { findVolumePool } from '../hostagent/host/find-volume-pool.ts';
import { volumeIdOf } from '../hostagent/shared/volume-id.ts';
import { forwardRequest, requireStarted, type ServingDeps } from './forward-request.ts';
import type { ProgressAmount } from '../api/byte-progress.ts';

type FillServerDeps = ServingDeps<{ readonly host: Host }>;

interface Filled {
  readonly volume: string;
  readonly isDisk: boolean;
}

/** `fill`: for `muster adopt`, copies a disk from a host directory. That can be any directory, so no role grants this verb. */
export function createFillSubresources(deps: FillServerDeps): readonly StreamedSubresource[] {
  const beingFilled = new Set<string>();
  return [instances, storageVolumes].map(({ plural }) => ({
    group: musterGroup,
    plural,
    name: 'fill',
    verbs: ['update'],
    handle: (asked) => serve(deps, asked, beingFilled),
  }));
}

async function serve(
  deps: FillServerDeps,
  asked: SubresourceRequest,
  beingFilled: Set<string>,
): Promise<void> {
  const object = asked.object as unknown as Instance | StorageVolume; // the object was validated when stored
  const { metadata, spec, status } = object;
  if (!asked.user.groups.includes(mastersGroup))
    throw apiError('Forbidden', `only the group ${mastersGroup} may fill a disk from a host directory`);
  const order = readOrder(asked.query);
  if (spec.hold !== adoptionHold || status?.member === undefined || status.move !== undefined)
    throw apiError(
      'Conflict',
      `${metadata.name} is not on hold for an adoption, or is not settled on a member`,
    );
  const { host, ...started } = requireStarted(deps);
  if (status.member !== deps.memberName)
    return forwardRequest(asked, status.member, { ...started, what: 'disk' });
  const filled = await findFilled(host, object, asked.signal);
  if (beingFilled.has(filled.volume))
    throw apiError('Conflict', `another "muster adopt" is filling the disk of ${metadata.name}`);
  beingFilled.add(filled.volume);
  const report = (news: DiskFillProgress): boolean => asked.response.write(`${JSON.stringify(news)}\n`);
  asked.response.writeHead(200, { 'content-type': 'application/x-ndjson' }).flushHeaders();
  try {
    report({
      isShared: await fill(
        host,
        { ...order, ...filled },
        (progress, bytes) => report({ progress, bytes }),
        asked.signal,
      ),
    });
  } catch (error) {
    report({ error: describeError(error) });
  } finally {
    beingFilled.delete(filled.volume);
    asked.response.end();
  }
}

async function findFilled(
  host: Host,
  object: Instance | StorageVolume,
  signal: AbortSignal,
): Promise<Filled> {
  if (object.kind === storageVolumes.kind) {
    const volume = object as StorageVolume; // `kind` was checked
    return { volume: volumeIdOf(volume), isDisk: (volume.spec.contentType ?? 'filesystem') !== 'filesystem' };
  }
  const instance = object as Instance; // the kind is Instance if it is not StorageVolume
  const { name, namespace = 'default' } = instance.metadata;
  const hostName = instanceHostName(namespace, name);
  const { state = 'Stopped' } = (await host.instances.observe(hostName, signal)) ?? {};
  if (state !== 'Stopped') throw apiError('Conflict', `instance ${name} has not stopped yet`);
  return { volume: volumeName(hostName, uidOf(instance)), isDisk: instance.spec.type === 'virtual-machine' };
}

async function fill(
  host: Host,
  order: Filled & DiskFillQuery,
  report: (progress: string, bytes?: ProgressAmount) => void,
  signal: AbortSignal,
): Promise<boolean> {
  const { driver, pool } = await findVolumePool(host, order.volume);
  await driver.apply(pool, { action: 'attachVolume', name: order.volume }, signal);
  const { volumes } = await driver.observe(pool, signal);
  const rootfs = volumes.find(({ name }) => name === order.volume)?.rootfs;
  if (rootfs === undefined || host.fill === undefined)
    throw new Error(`pool ${pool.name} has no files for it`);
  return host.fill({ ...order, rootfs }, report, signal);
}

function readOrder(query: URLSearchParams): DiskFillQuery {
  const [pid = '', base = '', directory = ''] = ['pid', 'base', 'folder'].map((key) => query.get(key) ?? '');
  const pass = (['changing', 'last', 'snapshot'] as const).find((word) => word === query.get('pass'));
  if (
    pass !== undefined &&
    /^\/[^\0]*$/.test(directory) &&
    [pid, base].every((text) => /^\d{1,10}$/.test(text))
  )
    return { pid: Number(pid), base: Number(base), directory, pass };
  throw apiError(
    'BadRequest',
    'pid and base must be numbers, folder an absolute path, and pass one of snapshot, changing and last',
  );
}
