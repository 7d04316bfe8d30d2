import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import {
  diskEntry,
  snapshotEntry,
  type ExportedDisk,
  type ExportedSnapshot,
  type ExportIndex,
  type ImportStatus,
  type ExportedVolume,
  volumeEntry,
} from '../../api/formats/export-index.ts';
import { snapshotSources } from '../../api/storage/snapshot-source.ts';
import { systemClock } from '../../base/clock.ts';
import { printableText } from '../../base/tar/entry.ts';
import { tarEnd } from '../../base/tar/header.ts';
import { streamFile } from '../../base/tar/plain-files.ts';
import { importArchive } from '../../restore/run-import.ts';
import { formatIndex } from '../../export/index-entry.ts';
import { withQuery } from '../../runtime/request.ts';
import { sendStreamingRequest } from '../../runtime/send-streaming-request.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { toExportClient, findSubresource, rethrowAsUsageError } from '../shared/export-routes.ts';
import { openQuietProgress } from '../shared/progress-line.ts';
import { rollBackImportedObject } from './roll-back-imported-object.ts';

export interface LocalDisk {
  readonly described: ExportedDisk;
  readonly sizeBytes: number;
  readonly read: () => AsyncIterable<Buffer>;
}

export interface LocalDisks {
  readonly disk: LocalDisk;
  readonly snapshots: readonly (Omit<ExportedSnapshot, keyof ExportedDisk> & { readonly disk: LocalDisk })[];
  readonly volumes?: readonly (ExportedVolume & { readonly disk: LocalDisk })[] | undefined;
}

/** The object to create, with its name and spec. */
type Subject = Pick<ExportIndex, 'instance' | 'volume'>;

interface UploadOptions {
  readonly target?: string | undefined;
  readonly isAtomic?: boolean;
  /** Suppresses the success message. */
  readonly isQuiet?: boolean;
  /** Further work that must succeed before success is announced. */
  readonly complete?: () => Promise<void>;
}

/** Sends an instance or a volume in one request, and follows the import to its end. */
export async function upload(
  connection: ClusterConnection,
  subject: Subject,
  disks: LocalDisks,
  { target, isAtomic = false, isQuiet = false, complete }: UploadOptions = {},
): Promise<void> {
  const kind = subject.instance === undefined ? 'StorageVolume' : 'Instance';
  const { name = '' } = subject.instance ?? subject.volume ?? {};
  const statuses: ImportStatus[] = [];
  {
    using progress = openQuietProgress();
    const report = (status: ImportStatus): void => {
      if (statuses.length === 0) for (const note of status.notes) console.error(printableText(note));
      statuses[0] = status;
      if (status.phase === 'Running' && status.message !== undefined) progress.show(status.message);
    };
    const content = pack(subject, disks, (percent) =>
      progress.show(`Uploading: ${percent} %`, { done: percent, total: 100 }),
    );
    const order = { kind, name, target, isPrepared: true, isAtomic } as const;
    const path = await findSubresource(connection, { kind, name }, 'import');
    const query = { prepared: 'true', atomic: String(isAtomic), ...(target === undefined ? {} : { target }) };
    await (
      path === undefined
        ? importArchive(toExportClient(connection), order, { content }, report)
        : send(connection, withQuery(path, query), content, report)
    ).catch((error: unknown) => {
      if (statuses.length === 0) rethrowAsUsageError(error);
    });
  }
  const [{ phase, message, member = 'its member', uid } = {}] = statuses;
  if (phase === 'Failed') throw new Error(message);
  if (phase !== 'Succeeded' && isAtomic && connection.signal.aborted && uid !== undefined) {
    await rollBackImportedObject(connection, snapshotSources[kind], name, { uid });
    throw new Error(`the import was interrupted, and ${name} has been deleted again`);
  }
  if (phase !== 'Succeeded')
    throw new Error(
      `the member stopped responding after it accepted ${name}; the import continues in the cluster`,
    );
  await complete?.();
  if (isQuiet) return;
  for (const volume of disks.volumes ?? []) console.error(`Volume ${printableText(volume.name)} imported`);
  const count = `with ${disks.snapshots.length} snapshots`;
  console.error(
    kind === 'Instance'
      ? `Instance ${name} imported ${count}; "muster start ${name}" starts it`
      : `Volume ${name} imported on ${member} ${count}`,
  );
}

async function send(
  { endpoint, signal }: ClusterConnection,
  path: string,
  content: AsyncIterable<Buffer>,
  report: (status: ImportStatus) => void,
): Promise<void> {
  const body = Readable.from(content, { objectMode: false });
  const input = await sendStreamingRequest(endpoint, { method: 'PUT', path, body }, signal);
  for await (const line of createInterface({ input })) report(JSON.parse(line) as ImportStatus); // the route's format
}

/** Packs an export with its index first, so that the server can reject it before the disks are sent. */
async function* pack(
  subject: Subject,
  { disk, snapshots, volumes = [] }: LocalDisks,
  show: (percent: number) => void,
): AsyncGenerator<Buffer> {
  const nowMs = systemClock.now();
  const listed = snapshots.map(({ disk: { described }, ...snapshot }) => ({ ...snapshot, ...described }));
  const attached = volumes.length === 0 ? undefined : volumes.map(({ disk: _disk, ...volume }) => volume);
  yield formatIndex({ ...subject, volumes: attached, disk: disk.described, snapshots: listed }, nowMs);
  const files = [
    [diskEntry, disk] as const,
    ...snapshots.map((one) => [snapshotEntry(one.name), one.disk] as const),
    ...volumes.map((one, position) => [volumeEntry(position), one.disk] as const),
  ];
  const allBytes = files.reduce((sum, [, { sizeBytes }]) => sum + sizeBytes, 0);
  let sentBytes = 0;
  for (const [name, { sizeBytes, read }] of files) {
    for await (const chunk of streamFile({ name, sizeBytes }, read(), nowMs)) {
      show(Math.min(100, Math.floor((100 * (sentBytes += chunk.length)) / allBytes)));
      yield chunk;
    }
  }
  yield tarEnd;
}
