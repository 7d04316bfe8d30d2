import { PassThrough } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { apiError } from '../api/api-error.ts';
import type { ImportStatus } from '../api/formats/export-index.ts';
import type { SnapshotOf } from '../api/generated/snapshot.ts';
import { musterGroup } from '../api/meta.ts';
import { longestDiskWorkMs, streamStallMs } from '../api/storage/disk-work.ts';
import { operationUserExtraKey } from '../api/operation.ts';
import { snapshotSources } from '../api/storage/snapshot-source.ts';
import type {
  StreamedSubresource,
  SubresourceRequest,
} from '../apiserver/subresources/streamed-subresource.ts';
import type { Clock } from '../base/clock.ts';
import { createDeadline, type Deadline, renewDeadlinePerChunk } from '../base/deadline.ts';
import { describeError } from '../base/describe-error.ts';
import type { Logger } from '../base/logger.ts';
import type { Client } from '../restore/client.ts';
import { exportArchive } from '../export/export-archive.ts';
import { importArchive } from '../restore/run-import.ts';
import { createClusterApi } from '../runtime/create-cluster-api.ts';
import { relayUserExtraKey } from '../api/access/relay.ts';

export interface ExportImportDeps {
  readonly memberName: string;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly spoolDirectory: string;
}

type Serve = (
  deps: ExportImportDeps,
  of: SnapshotOf,
  asked: SubresourceRequest,
  client: Client,
) => Promise<void>;

/** How much of an upload is buffered ahead, so that the client can disconnect while the last disk is verified. */
const readAheadBytes = 8 * 1024 ** 2;
const heartbeatMs = 10_000;

/** `export` and `import` of instances and volumes. Any member serves them, as an API client with the caller's rights. */
export function createExportImport(deps: ExportImportDeps): readonly StreamedSubresource[] {
  const describe = (
    kind: SnapshotOf['kind'],
    name: string,
    verb: 'get' | 'update',
    serve: Serve,
  ): StreamedSubresource => ({
    group: musterGroup,
    plural: snapshotSources[kind].plural,
    name,
    verbs: [verb],
    // Skip the object lookup: an import has no object yet, and an export reads it with the caller's permissions.
    find: (subject) => ({ name: subject }),
    async handle(asked) {
      const { namespace = '', object, connectAsUser, stopping: lasting } = asked;
      // An export writes only its temporary snapshots, which are Muster's own as those of an Operation are.
      const extra =
        name === 'export' ? { [operationUserExtraKey]: ['true'] } : { [relayUserExtraKey]: ['import'] };
      const connectInside = () => connectAsUser(extra);
      const endpoint = { server: `https://${deps.memberName}`, caPem: '', connectInside };
      const clusterApi = createClusterApi(endpoint);
      using deadline = createDeadline(deps.clock, longestDiskWorkMs, `serving an ${name}`, asked.signal);
      const client = { clusterApi, endpoint, namespace, lasting, signal: deadline.signal };
      await serve(deps, { kind, name: String(object['name']) }, asked, client).finally(() =>
        clusterApi.close(),
      );
    },
  });
  return (['Instance', 'StorageVolume'] as const).flatMap((kind) => [
    describe(kind, 'export', 'get', serveExport),
    describe(kind, 'import', 'update', serveImport),
  ]);
}

const serveExport: Serve = async ({ clock, logger, spoolDirectory }, of, { query, response }, client) => {
  const { snapshots, volumes, at } = readQuery(query, { snapshots: flag, volumes: flag, at: objectName });
  const chunks = exportArchive(client, {
    of,
    withSnapshots: snapshots !== 'false',
    withVolumes: volumes === undefined ? undefined : volumes === 'true',
    at,
    spoolDirectory,
  });
  try {
    // A refusal is thrown before the first chunk, while an error response can still be sent.
    await chunks.next();
    response.setHeader('content-type', 'application/x-tar');
    response.setHeader('content-disposition', `attachment; filename="${of.name}.tar"`);
    response.flushHeaders();
    using reader = createDeadline(clock, streamStallMs, 'waiting for the client to read', client.signal);
    await pipeline(limitReader(reader, chunks), response, { signal: reader.signal });
  } catch (error) {
    // A client may disconnect as soon as it has the last byte.
    if (response.writableEnded) return;
    // Log the cause, because the client sees only that the download is cut off.
    if (response.headersSent)
      logger.warn(
        { ...of, namespace: client.namespace, reason: describeError(error) },
        'an export ended early',
      );
    throw error;
  } finally {
    await chunks.return();
  }
};

/** The deadline runs only while the reader has a chunk to take. */
async function* limitReader(deadline: Deadline, chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  deadline.lift();
  for await (const chunk of renewDeadlinePerChunk(deadline, chunks)) {
    yield chunk;
    deadline.lift();
  }
}

const serveImport: Serve = async ({ clock, memberName }, of, asked, client) => {
  const { request, response } = asked;
  const { order, isoBytes } = readImportOrder(of, asked);
  const content = request.pipe(new PassThrough({ highWaterMark: readAheadBytes }));
  using upload = createDeadline(clock, streamStallMs, 'waiting for the upload', client.signal);
  // The pipe pauses the request while the cluster is the slower side.
  const renew = (): void => (request.isPaused() ? upload.lift() : upload.renew());
  request.on('data', renew).on('pause', renew).on('resume', renew);
  const givenUp = new AbortController();
  const giveUp = (): void => {
    if (request.readableEnded) return;
    givenUp.abort(upload.signal.reason);
    content.on('error', () => undefined).destroy(new Error('the upload was interrupted'));
  };
  upload.signal.addEventListener('abort', giveUp, { once: true });
  if (upload.signal.aborted) giveUp();
  let last = { line: '', atMs: 0 };
  const report = (status: ImportStatus): void => {
    const shown =
      status.message === undefined ? status : { ...status, message: asked.describeFailure(status.message) };
    const now = { line: `${JSON.stringify(shown)}\n`, atMs: clock.monotonicMs() };
    if (asked.signal.aborted || (now.line === last.line && now.atMs - last.atMs < heartbeatMs)) return;
    if (!response.headersSent) response.setHeader('content-type', 'application/x-ndjson');
    response.write((last = now).line);
  };
  const signal = AbortSignal.any([givenUp.signal, client.lasting]);
  try {
    await importArchive({ ...client, signal }, order, { content, member: memberName, isoBytes }, report);
    response.end();
  } finally {
    request.off('data', renew).unpipe(content);
  }
};

function readImportOrder({ kind, name }: SnapshotOf, { query, request }: SubresourceRequest) {
  const ofVolume = kind === 'StorageVolume' ? { type: /^(backup|iso)$/, sizeBytes: /^\d{1,15}$/ } : {};
  const { target, pool, type, sizeBytes, prepared, atomic } = readQuery(query, {
    target: objectName,
    pool: objectName,
    prepared: flag,
    atomic: flag,
    ...ofVolume,
  });
  // A proxy such as "muster ui" does not pass Content-Length on.
  const isoBytes = type === 'iso' ? Number(sizeBytes ?? request.headers['content-length']) : undefined;
  if (isoBytes !== undefined && (Number.isNaN(isoBytes) || pool === undefined || name === '-'))
    throw apiError(
      'BadRequest',
      'an ISO upload needs a volume name, the parameter pool, and sizeBytes or the header Content-Length',
    );
  const flags = { isPrepared: prepared === 'true', isAtomic: atomic === 'true' };
  return { order: { kind, name: name === '-' ? undefined : name, target, pool, ...flags }, isoBytes };
}

const flag = /^(true|false)$/;
const objectName = /^[a-z0-9][a-z0-9.-]{0,252}$/;

/** Rejects unknown parameters, so that `dryRun`, for example, is not silently ignored. kubectl adds `timeout` itself. */
function readQuery(
  query: URLSearchParams,
  known: Readonly<Record<string, RegExp | undefined>>,
): Partial<Record<string, string>> {
  for (const [key, value] of query) {
    if (key === 'timeout' || (Object.hasOwn(known, key) && known[key]?.test(value) === true)) continue;
    throw apiError(
      'BadRequest',
      `invalid parameter ${key}=${value}; supported: ${Object.keys(known).join(', ')}`,
    );
  }
  return Object.fromEntries(query);
}
