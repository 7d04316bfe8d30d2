import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { constants, createGunzip, createGzip } from 'node:zlib';
import type { ImportStatus } from '../../api/formats/export-index.ts';
import { describeError } from '../../base/describe-error.ts';
import { createByteReader, readSome } from '../../base/tar/byte-reader.ts';
import { sendContent } from '../../runtime/send-content.ts';
import type { Call } from '../call.ts';
import { pathOf } from '../collection.ts';
import { getInstance } from '../instances/read-surroundings.ts';
import { checkName } from '../objects.ts';
import { LxdError, notFound, notSupported, sync, type Reply } from '../reply.ts';
import { readHeader, subresourcePath } from './subresource.ts';

/** No backup is stored: its name holds its options, and the archive is written while it is downloaded. */
const backupName = /^export-(all|instance)-(gzip|none)$/;
const gzipMagic = Buffer.of(0x1f, 0x8b);

export async function createBackup(call: Call): Promise<Reply> {
  const body = await call.readBody();
  const isAlone = [body.flag('instance_only'), body.flag('container_only')].includes(true);
  const compression = body.text('compression_algorithm') ?? 'gzip';
  if (body.text('name') !== undefined) throw notSupported('A named backup that stays on the server');
  if (compression !== 'gzip' && compression !== 'none')
    throw notSupported('A compression other than gzip or none');
  body.finish(['expires_at', 'version']);
  const { name } = (await getInstance(call)).metadata;
  return call.startOperation({
    description: 'Backing up instance',
    resources: {
      instances: [pathOf(['instances', name], call.namespace)],
      // lxc 5.0 removes exactly this prefix.
      backups: [`/1.0/backups/export-${isAlone ? 'instance' : 'all'}-${compression}`],
    },
    run: () => Promise.resolve(),
  });
}

export async function listBackups(call: Call): Promise<Reply> {
  await getInstance(call);
  return sync([]);
}

export async function deleteBackup(call: Call): Promise<Reply> {
  await getInstance(call);
  readOptions(call);
  return call.startOperation({ description: 'Removing instance backup', run: () => Promise.resolve() });
}

export async function exportBackup(call: Call): Promise<undefined> {
  const { metadata } = await getInstance(call);
  const { hasSnapshots, isCompressed } = readOptions(call);
  const path = subresourcePath(metadata, 'export', { snapshots: `${hasSnapshots}` });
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

function readOptions({ param }: Call): { readonly hasSnapshots: boolean; readonly isCompressed: boolean } {
  const [, content, compression] = backupName.exec(param('backup')) ?? [];
  if (content === undefined) throw notFound('Instance backup');
  return { hasSnapshots: content === 'all', isCompressed: compression === 'gzip' };
}

/** `POST /instances` with an archive as its body. Replies once the upload has been accepted. */
export async function importBackup(call: Call): Promise<Reply> {
  for (const header of ['pool', 'devices', 'config'])
    if (readHeader(call, header) !== undefined) throw notSupported(`Overriding the ${header} of a backup`);
  const given = readHeader(call, 'name');
  const subject = {
    namespace: call.namespace,
    name: given === undefined ? '-' : checkName('instance', given),
  };
  const path = subresourcePath(subject, 'import', {
    atomic: 'true',
    ...(call.target && { target: call.target }),
  });
  const body = Readable.from(decompress(call.request));
  // The progress is read after the client's request has ended, so only the upload depends on its connection.
  const answer = await sendContent(call.endpoint, { method: 'PUT', path, body }, call.lasting);
  try {
    const statuses = readStatuses(answer);
    const { value: first } = await statuses.next();
    if (first === undefined) throw new LxdError(500, 'The import ended without a result');
    return call.startOperation({
      description: 'Restoring backup',
      resources: { instances: [pathOf(['instances', first.name], call.namespace)] },
      async run() {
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
