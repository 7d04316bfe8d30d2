import { lxdManager } from '../../api/names.ts';
import { randomBytes } from 'node:crypto';
import { ignoreReasons } from '../../api/api-error.ts';
import { namespaces } from '../../api/builtin.ts';
import { imageType } from '../../api/defaults.ts';
import type { Instance, InstanceSpec } from '../../api/generated/instance.ts';
import { clusterGroups, instances, members } from '../../api/generated/resources.ts';
import { toKernelArchitecture } from '../../api/image/architecture.ts';
import { emptyDiskSource } from '../../api/instance/adoption.ts';
import { classifyProgress } from '../../api/instance/instance-progress.ts';
import { defaultProfile } from '../../api/names.ts';
import { keyInNamespaceOf } from '../../api/resource.ts';
import { annotateVerbatimConfig, toLxdConfig } from '../../lxd/views/config-view.ts';
import { configRulesFor, type ReferencedObjects } from '../../lxd/views/instance-view.ts';
import { waitFor } from '../../runtime/wait-for.ts';
import type { Body } from '../body.ts';
import type { Call } from '../call.ts';
import { receiveInstance } from '../migration/receive-instance.ts';
import { checkName, findObject, getObject } from '../objects.ts';
import { LxdError, type Reply } from '../reply.ts';
import { resolveImage } from '../resources/resolve-image.ts';
import { importBackup } from '../streams/import-backup.ts';
import { copyInstance } from './copy-instance.ts';
import { diskTimeoutMs, followInstance, startInstanceOperation } from './follow.ts';
import { grantNewHostAccess } from './grants.ts';
import { readRelatedObjects } from './read-related-objects.ts';
import {
  readConfigAndDevices,
  readProfiles,
  refuseVolatile,
  writeInstance,
} from './write-config-and-devices.ts';
import { readInstanceType } from '../../lxd/read-instance-type.ts';
import { buildObject } from '../resources/writes.ts';

const cleanUpMs = 5_000;

export async function createInstance(call: Call): Promise<Reply> {
  if (call.request.headers['content-type'] === 'application/octet-stream') return importBackup(call);
  const body = await call.readBody();
  const name = checkName('instance', body.text('name') ?? `instance-${randomBytes(4).toString('hex')}`);
  const source = body.object('source');
  const from = source.text('type') ?? '';
  if (!['copy', 'image', 'migration', 'none'].includes(from))
    throw new LxdError(400, `Unknown source type ${from}`);
  const [taken, placement] = await Promise.all([
    findObject(call, instances, name),
    readPlacement(call),
    requireProject(call),
  ]);
  const isRefresh = ['copy', 'migration'].includes(from) && source.flag('refresh') === true;
  if (taken !== undefined && !isRefresh) throw new LxdError(409, `Instance "${name}" already exists`);
  const spec = { running: body.flag('start') ?? false, placement };
  const empty = buildObject(call, instances, { name }, { spec });
  if (from === 'copy' && taken !== undefined)
    throw new LxdError(501, 'A refresh needs two remotes in Muster, such as two members, and --mode relay');
  if (from === 'copy') return copyInstance(call, body, empty);
  const draft = await draftInstance(call, body, empty, from === 'migration');
  return from === 'migration'
    ? receiveInstance(call, source, draft, taken)
    : createFromImage(call, body, draft);
}

/** `?target=` names a member, or a cluster group after an `@`. */
export async function readPlacement(call: Call): Promise<InstanceSpec['placement']> {
  const { target } = call;
  if (target === undefined) return undefined;
  const isGroup = target.startsWith('@');
  const name = target.slice(Number(isGroup));
  const found = isGroup
    ? getObject(call, clusterGroups, name, 'Cluster group')
    : getObject(call, members, name, 'Cluster member');
  await found.catch(ignoreReasons('Forbidden'));
  return isGroup ? { clusterGroup: name } : { member: name };
}

async function requireProject(call: Call): Promise<void> {
  await getObject(call, namespaces, call.namespace, 'Project').catch(ignoreReasons('Forbidden'));
}

/** Builds the Instance without its image, which is slow to resolve. Drops the MAC addresses of a move from another server. */
async function draftInstance(call: Call, body: Body, empty: Instance, isCopy: boolean): Promise<Instance> {
  const origin =
    readType(call, body) === 'virtual-machine'
      ? ({ type: 'virtual-machine' } as const)
      : { from: emptyDiskSource };
  const around = await readRelatedObjects(call, []);
  const shown = { profiles: [defaultProfile] };
  const wanted = {
    ...readConfigAndDevices(body),
    config: { ...readInstanceType(body.text('instance_type')), ...body.values('config') },
    ephemeral: body.flag('ephemeral') ?? false,
    profiles: readProfiles(body) ?? shown.profiles,
  };
  const architecture = readArchitecture(body);
  body.finish();
  if (!isCopy) refuseVolatile(call, wanted.config, {});
  const draft = stayStoppedAfterPoweroff(await writeInstance(call, empty, wanted, { around, shown }), around);
  return { ...draft, spec: { ...draft.spec, ...origin, architecture } };
}

function createFromImage(call: Call, body: Body, draft: Instance): Reply {
  const source = body.object('source');
  const type = readType(call, body);
  return startInstanceOperation(call, draft, 'Creating instance', async (lasting, report) => {
    const progress = (text: string): void => report({ download_progress: text });
    const image =
      source.text('type') === 'none' ? undefined : await resolveImage(lasting, source, type, progress);
    const isMachine = image !== undefined && imageType(image) === 'virtual-machine';
    const spec = {
      ...draft.spec,
      ...(image && { image: image.metadata.name, from: undefined }),
      ...(isMachine && { type: 'virtual-machine' as const }),
    };
    const created = await lasting.clusterApi.create(instances, { ...draft, spec }, lasting.signal, {
      fieldManager: lxdManager,
    });
    await grantNewHostAccess(lasting, [[undefined, created]]);
    await followCreation(lasting, created);
  });
}

function readType({ collection }: Call, body: Body): InstanceSpec['type'] {
  const type = body.text('type') ?? (collection === 'instances' ? undefined : collection.slice(0, -1));
  if (type === undefined || type === 'container' || type === 'virtual-machine') return type;
  throw new LxdError(400, `Invalid instance type "${type}"`);
}

/** Reads `architecture` only for an instance without an image, as LXD does. With an image, clients send values such as "2". */
function readArchitecture(body: Body): InstanceSpec['architecture'] {
  const name = body.text('architecture');
  if (name === undefined || body.object('source').text('type') !== 'none') return undefined;
  return toKernelArchitecture(name) as InstanceSpec['architecture']; // the API validates the name
}

/** Defaults the restart policy to `Never`, as in LXD. Muster's own default restarts an instance that powers off. */
function stayStoppedAfterPoweroff(instance: Instance, around: ReferencedObjects): Instance {
  const { boot, profiles: names = [defaultProfile] } = instance.spec;
  const isInherited = names.some(
    (name) => around.profiles.get(keyInNamespaceOf(instance, name))?.boot?.restartPolicy !== undefined,
  );
  if (boot?.restartPolicy !== undefined || isInherited) return instance;
  const spec = { ...instance.spec, boot: { ...boot, restartPolicy: 'Never' as const } };
  const rules = configRulesFor(instance, around);
  return annotateVerbatimConfig(rules, { ...instance, spec }, toLxdConfig(rules, instance));
}

/** Deletes the instance if its creation fails, as LXD does. An instance that has its disk but cannot start is kept. */
async function followCreation(call: Call, created: Instance): Promise<void> {
  const { clusterApi, lasting } = call;
  try {
    const ready = await followInstance(call, created, classifyProgress, diskTimeoutMs);
    if (ready === undefined && created.spec.ephemeral !== true)
      throw new Error('The instance was deleted meanwhile');
  } catch (error) {
    const left = await clusterApi.get(instances, created.metadata, lasting);
    const { uid = '', resourceVersion = '' } = left?.metadata ?? {};
    if (left !== undefined && uid === created.metadata.uid && left.status?.imageDigest === undefined) {
      await clusterApi
        .delete(instances, left.metadata, { uid, resourceVersion }, lasting)
        .catch(ignoreReasons('Forbidden', 'Conflict'));
      await waitFor(call, instances, left, () => 'deleting', { stallMs: cleanUpMs }).catch(() => undefined);
    }
    throw error;
  }
}
