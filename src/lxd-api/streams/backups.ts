import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { constants, createGunzip, createGzip } from 'node:zlib';
import type { ImportStatus } from '../../api/formats/export-index.ts';
import { instances } from '../../api/generated/resources.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { resourcePath, type Resource } from '../../api/resource.ts';
import { describeError } from '../../base/describe-error.ts';
import { createByteReader, readSome } from '../../base/tar/byte-reader.ts';
import { withQuery } from '../../runtime/request.ts';
import { sendContent } from '../../runtime/send-content.ts';
import type { Call, OperationOrder, Route } from '../call.ts';
import { pathOf } from '../collection.ts';
import { checkName, findObject } from '../objects.ts';
import { LxdError, notFound, notSupported, sync, type Reply } from '../reply.ts';
import { readHeader } from './subresource.ts';
import { toObjectName } from '../../api/formats/lxd-name.ts';
import { grantNew } from '../instances/grants.ts';

/** No backup is stored: its name holds its options, and the archive is written while it is downloaded. */
const backupName = /^export-(all|instance)-(gzip|none)$/;
const gzipMagic = Buffer.of(0x1f, 0x8b);

type Resources = NonNullable<OperationOrder['resources']>;

/** Instances or volumes. */
interface Subjects<T extends KubernetesObject> {
  readonly resource: Resource<T>;
  readonly noun: string;
  readonly get: (call: Call) => Promise<T>;
  readonly locate: (subject: T) => Resources;
}

/** The routes below `base`, which is the path of one instance or volume. */
export function backupRoutes<T extends KubernetesObject>(
  base: string,
  subjects: Subjects<T>,
): readonly Route[] {
  const path = `${base}/backups`;
  return [
    { method: 'GET', path, handle: (call) => subjects.get(call).then(() => sync([])) },
    { method: 'POST', path, handle: (call) => createBackup(call, subjects) },
    { method: 'DELETE', path: `${path}/:backup`, handle: (call) => deleteBackup(call, subjects) },
    { method: 'GET', path: `${path}/:backup/export`, handle: (call) => exportBackup(call, subjects) },
  ];
}

async function createBackup<T extends KubernetesObject>(
  call: Call,
  { get, locate, noun }: Subjects<T>,
): Promise<Reply> {
  const body = await call.readBody();
  const isAlone = ['instance_only', 'container_only', 'volume_only']
    .map((name) => body.flag(name))
    .includes(true);
  const compression = body.text('compression_algorithm') ?? 'gzip';
  if (body.text('name') !== undefined) throw notSupported('A named backup that stays on the server');
  if (compression !== 'gzip' && compression !== 'none')
    throw notSupported('A compression other than gzip or none');
  body.finish(['expires_at', 'version']);
  return call.startOperation({
    description: `Backing up ${noun}`,
    resources: {
      ...locate(await get(call)),
      // lxc 5.0 removes exactly this prefix.
      backups: [`/1.0/backups/export-${isAlone ? 'instance' : 'all'}-${compression}`],
    },
    run: () => Promise.resolve(),
  });
}

async function deleteBackup<T extends KubernetesObject>(
  call: Call,
  { get, noun }: Subjects<T>,
): Promise<Reply> {
  await get(call);
  readOptions(call, noun);
  return call.startOperation({ description: `Removing ${noun} backup`, run: () => Promise.resolve() });
}

async function exportBackup<T extends KubernetesObject>(
  call: Call,
  { get, noun, resource }: Subjects<T>,
): Promise<undefined> {
  const { metadata } = await get(call);
  const { hasSnapshots, isCompressed } = readOptions(call, noun);
  const path = `${resourcePath(resource, metadata)}/export?snapshots=${hasSnapshots}`;
  const archive = await sendContent(call.endpoint, { method: 'GET', path }, call.signal);
  // Clients wait only briefly for the headers, and a snapshot may take long.
  call.response.writeHead(200, { 'content-type': 'application/octet-stream' }).flushHeaders();
  // Most of the archive is compressed already.
  await pipeline([
    archive,
    ...(isCompressed ? [createGzip({ level: constants.Z_BEST_SPEED })] : []),
    call.response,
  ]);
}

function readOptions(
  { param }: Call,
  noun: string,
): { readonly hasSnapshots: boolean; readonly isCompressed: boolean } {
  const [, content, compression] = backupName.exec(param('backup')) ?? [];
  if (content === undefined) throw notFound(`${noun.charAt(0).toUpperCase()}${noun.slice(1)} backup`);
  return { hasSnapshots: content === 'all', isCompressed: compression === 'gzip' };
}

/** `POST /instances` with an archive as its body. */
export async function importBackup(call: Call): Promise<Reply> {
  for (const header of ['devices', 'config'])
    if (readHeader(call, header) !== undefined) throw notSupported(`Overriding the ${header} of a backup`);
  const given = readHeader(call, 'name');
  const name = given === undefined ? '-' : checkName('instance', given);
  const pool = readHeader(call, 'pool');
  const query = pool === undefined ? {} : { query: { pool: toObjectName(pool) } };
  return importArchive(call, instances, { name, ...query }, (imported) => ({
    instances: [pathOf(['instances', imported], call.namespace)],
  }));
}

/** The name `-` stands for the one in the archive. Replies once the upload has been accepted. */
export async function importArchive<T extends KubernetesObject>(
  call: Call,
  resource: Resource<T>,
  { name, query }: { readonly name: string; readonly query?: { readonly pool: string } },
  locate: (name: string) => Resources,
): Promise<Reply> {
  const subject = resourcePath(resource, { namespace: call.namespace, name });
  const path = withQuery(`${subject}/import`, { ...query, atomic: 'true', target: call.target });
  const body = Readable.from(decompress(call.request));
  // The progress is read after the client's request has ended, so only the upload depends on its connection.
  const answer = await sendContent(call.endpoint, { method: 'PUT', path, body }, call.lasting);
  try {
    const statuses = readStatuses(answer);
    const { value: first } = await statuses.next();
    if (first === undefined) throw new LxdError(500, 'The import ended without a result');
    return call.startOperation({
      description: 'Restoring backup',
      resources: locate(first.name),
      async run(lasting) {
        const made =
          resource.kind === instances.kind ? await findObject(lasting, instances, first.name) : undefined;
        if (made !== undefined && made.metadata.uid === first.uid)
          await grantNew(lasting, [[undefined, made]]);
        let last = first;
        for await (const status of statuses) last = status;
        if (last.phase !== 'Succeeded') throw new Error(last.message ?? 'The import ended without a result');
      },
    });
  } catch (error) {
    answer.destroy();
    throw error;
  }
}

/** The `import` subresource takes only a plain tar archive. */
export async function* decompress(upload: Readable): AsyncGenerator<Buffer> {
  // Destroying the request would also destroy the error reply.
  const reader = createByteReader(upload.iterator({ destroyOnReturn: false }));
  try {
    const magic = await reader.peek(2);
    const content = Readable.from(readSome(reader));
    yield* magic.equals(gzipMagic) ? gunzip(content) : content;
  } catch (error) {
    throw new LxdError(400, `Cannot read the backup: ${describeError(error)}`);
  }
}

/** Not `compose()`: it stops listening when the input has ended, and the error of a truncated file would end the process. */
async function* gunzip(content: Readable): AsyncGenerator<Buffer> {
  const output = createGunzip().on('error', () => undefined);
  try {
    yield* content.on('error', (error) => output.destroy(error)).pipe(output);
  } finally {
    content.destroy();
  }
}

async function* readStatuses(input: NodeJS.ReadableStream): AsyncGenerator<ImportStatus, undefined> {
  for await (const line of createInterface({ input })) yield JSON.parse(line) as ImportStatus; // written by this member's own API
}
