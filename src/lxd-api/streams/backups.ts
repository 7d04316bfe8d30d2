import { pipeline } from 'node:stream/promises';
import { constants, createGzip } from 'node:zlib';
import { snapshots } from '../../api/generated/resources.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { resourcePath, type Resource } from '../../api/resource.ts';
import { withQuery } from '../../runtime/request.ts';
import { sendStreamingRequest } from '../../runtime/send-streaming-request.ts';
import type { Call, StartOperationOptions, Route } from '../call.ts';
import { toGoTime } from '../../api/formats/go-time.ts';
import { replyWithList } from '../collection.ts';
import { checkName, listObjects } from '../objects.ts';
import { LxdError, notFound, notSupported, syncResponse, type Reply } from '../reply.ts';
import { toLxdName } from '../../api/formats/lxd-name.ts';
import type { Body } from '../body.ts';
import type { Snapshot, SnapshotOf } from '../../api/generated/snapshot.ts';
import { createObject, removeAndWait } from '../resources/writes.ts';
import { followSnapshot, renameSnapshot } from '../instances/snapshot-routes.ts';
import {
  isLxdBackup,
  lxdBackupDescriptionPrefix,
  nameSnapshotOf,
  selectSnapshots,
  shortNameOf,
} from '../../api/storage/snapshot-names.ts';
import { readExpiry } from '../resources/requests.ts';
import { mapConfined } from '../../base/confine-error.ts';

// LXD's backups are not stored as archives: the archive is generated during the download. A named backup is a hidden
// snapshot. An unnamed one, as `lxc export` creates it, stores nothing: its generated name encodes its options.
const optionsPattern = /^export-(all|instance)-(gzip|none)$/;
const prefix = 'backup-';

/** How the backup routes access one kind of object: instances or volumes. */
interface Subjects<T extends KubernetesObject> {
  readonly resource: Resource<T>;
  readonly noun: string;
  readonly get: (call: Call) => Promise<T>;
  /** Returns the subject's own path under its kind. */
  readonly locate: (subject: T) => NonNullable<StartOperationOptions['resources']>;
}

/** The routes below `base`, which is the path of one instance or volume. */
export function backupRoutes<T extends KubernetesObject>(
  base: string,
  subjects: Subjects<T>,
): readonly Route[] {
  const all = `${base}/backups`;
  const one = `${base}/backups/:backup`;
  return [
    { method: 'GET', path: all, handle: (call) => listBackups(call, subjects) },
    { method: 'POST', path: all, handle: (call) => createBackup(call, subjects) },
    {
      method: 'GET',
      path: one,
      handle: async (call) => syncResponse(toLxdBackup(await getBackup(call, subjects))),
    },
    { method: 'POST', path: one, handle: (call) => renameBackup(call, subjects) },
    { method: 'DELETE', path: one, handle: (call) => deleteBackup(call, subjects) },
    { method: 'GET', path: `${one}/export`, handle: (call) => exportBackup(call, subjects) },
  ];
}

export function toLxdBackup(snapshot: Snapshot) {
  const isAlone = snapshot.spec.description?.includes('-instance-') === true;
  return {
    name: shortNameOf(snapshot).slice(prefix.length),
    created_at: toGoTime(snapshot.status?.takenAt),
    expires_at: toGoTime(snapshot.spec.expiresAt),
    ...(snapshot.spec.of.kind === 'Instance' ? { instance_only: isAlone } : { volume_only: isAlone }),
    optimized_storage: false,
  };
}

async function readBackups(call: Call, { kind, metadata }: KubernetesObject): Promise<readonly Snapshot[]> {
  return selectSnapshots(await listObjects(call, snapshots, `spec.of.name=${metadata.name}`), kind).filter(
    isLxdBackup,
  );
}

async function listBackups<T extends KubernetesObject>(
  call: Call,
  { get, locate, resource }: Subjects<T>,
): Promise<Reply> {
  const subject = { ...(await get(call)), kind: resource.kind };
  const [path = ''] = Object.values(locate(subject)).flat();
  const views = mapConfined(await readBackups(call, subject), toLxdBackup);
  return replyWithList(call, views, ({ name }) =>
    path.replace(/$|\?/, (rest) => `/backups/${encodeURIComponent(toLxdName(name))}${rest}`),
  );
}

async function getBackup<T extends KubernetesObject>(
  call: Call,
  { get, noun, resource }: Subjects<T>,
): Promise<Snapshot> {
  const all = await readBackups(call, { ...(await get(call)), kind: resource.kind });
  const found = all.find((one) => shortNameOf(one) === prefix + call.param('backup'));
  if (found !== undefined) return found;
  // Clients match LXD's wording.
  throw notFound(
    noun === 'instance' ? 'Load backup from database: Instance backup' : 'Storage volume backup',
  );
}

function readName(body: Body): string {
  const name = checkName('snapshot', body.text('name'));
  if (optionsPattern.test(name)) throw new LxdError(400, `The name "${name}" is reserved`);
  return prefix + name;
}

async function createBackup<T extends KubernetesObject>(
  call: Call,
  { get, locate, noun, resource }: Subjects<T>,
): Promise<Reply> {
  const [subject, body] = await Promise.all([get(call), call.readBody()]);
  const isAlone = ['instance_only', 'container_only', 'volume_only']
    .map((name) => body.flag(name))
    .includes(true);
  const compression = body.text('compression_algorithm') ?? 'gzip';
  if (compression !== 'gzip' && compression !== 'none')
    throw notSupported('A compression other than gzip or none');
  body.finish(['expires_at', 'name', 'version']);
  const options = `export-${isAlone ? 'instance' : 'all'}-${compression}`;
  const of = { kind: resource.kind as SnapshotOf['kind'], name: subject.metadata.name }; // one of the two kinds of subjects
  const spec = {
    of,
    description: lxdBackupDescriptionPrefix + options,
    expiresAt: readExpiry(body),
    withVolumes: false,
  };
  const snapshot =
    body.text('name') === undefined
      ? undefined
      : await createObject(call, snapshots, { name: nameSnapshotOf(of, readName(body)) }, { spec });
  return call.startOperation({
    description: `Backing up ${noun}`,
    // lxc 5.0 removes exactly this prefix.
    resources: { ...locate(subject), backups: [`/1.0/backups/${body.text('name') ?? options}`] },
    run: async (lasting) => snapshot && followSnapshot(lasting, snapshot),
  });
}

async function renameBackup<T extends KubernetesObject>(call: Call, subjects: Subjects<T>): Promise<Reply> {
  const [snapshot, body] = await Promise.all([getBackup(call, subjects), call.readBody()]);
  const name = readName(body);
  body.finish();
  return renameSnapshot(call, snapshot, name, subjects.locate(await subjects.get(call)));
}

async function deleteBackup<T extends KubernetesObject>(call: Call, subjects: Subjects<T>): Promise<Reply> {
  const { snapshot } = await readOptions(call, subjects);
  return call.startOperation({
    description: `Removing ${subjects.noun} backup`,
    run: async (lasting) => snapshot && removeAndWait(lasting, snapshots, snapshot),
  });
}

async function exportBackup<T extends KubernetesObject>(
  call: Call,
  subjects: Subjects<T>,
): Promise<undefined> {
  const { subject, snapshot, content, compression } = await readOptions(call, subjects);
  const query = {
    snapshots: String(content === 'all'),
    volumes: 'false',
    at: snapshot && shortNameOf(snapshot),
  };
  const path = withQuery(`${resourcePath(subjects.resource, subject.metadata)}/export`, query);
  const archive = await sendStreamingRequest(call.endpoint, { method: 'GET', path }, call.signal);
  // Clients wait only briefly for the headers, and a snapshot may take long.
  call.response.writeHead(200, { 'content-type': 'application/octet-stream' }).flushHeaders();
  // Most of the archive is compressed already.
  await pipeline([
    archive,
    ...(compression === 'gzip' ? [createGzip({ level: constants.Z_BEST_SPEED })] : []),
    call.response,
  ]);
}

async function readOptions<T extends KubernetesObject>(call: Call, subjects: Subjects<T>) {
  const name = call.param('backup');
  const snapshot = optionsPattern.test(name) ? undefined : await getBackup(call, subjects);
  const [, content, compression] =
    optionsPattern.exec(snapshot?.spec.description?.slice(lxdBackupDescriptionPrefix.length) ?? name) ?? [];
  return { subject: await subjects.get(call), snapshot, content, compression };
}
