import { createHash, randomBytes } from 'node:crypto';
import { open, rename, rm } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { isTrue } from '../../../api/conditions.ts';
import { snapshots } from '../../../api/generated/resources.ts';
import type { Snapshot } from '../../../api/generated/snapshot.ts';
import { resourcePath } from '../../../api/resource.ts';
import { idCountHeader, metadataBytesHeader } from '../../../api/storage/snapshot-content.ts';
import { shortNameOf } from '../../../api/storage/snapshot-names.ts';
import { formatTimestamp } from '../../../api/formats/timestamp.ts';
import { systemClock } from '../../../base/clock.ts';
import { sendContent } from '../../../runtime/send-content.ts';
import type { ClusterConnection } from '../../cluster-connection.ts';
import { writeArchive, type ArchiveWriter } from '../../export/archive.ts';
import {
  buildIndex,
  diskEntry,
  indexEntry,
  snapshotEntry,
  type ExportedDisk,
  type ExportIndex,
} from '../../../api/formats/export-index.ts';
import { reportVolumes } from '../../instances/attached-volumes.ts';
import { getInstance } from '../../instances/instance-access.ts';
import { listSnapshots } from '../../instances/snapshot-access.ts';
import { resolveOutputFile } from '../../output-file.ts';
import { removeSnapshot, takeOne } from './instance-snapshots.ts';

interface ExportFlags {
  readonly instanceOnly?: boolean;
}

/** Writes an instance with its snapshots into one file, which is there whole or not at all. It may run meanwhile. */
export async function exportInstance(
  connection: ClusterConnection,
  name: string,
  target = `${name}.tar`,
  { instanceOnly = false }: ExportFlags,
): Promise<void> {
  const file = await resolveOutputFile(target);
  const instance = await getInstance(connection, name);
  await reportVolumes(connection, instance, 'is not included; use "muster volume export" for it');
  const known = instanceOnly ? [] : await listSnapshots(connection, instance);
  const now = await takeOne(connection, instance, `export-${randomBytes(3).toString('hex')}`, '1d');
  const subject = { instance: { name, spec: instance.spec } };
  await writeExport(connection, file, { subject, now, known });
}

interface Exported {
  readonly subject: Pick<ExportIndex, 'instance' | 'volume'>;
  /** Taken for this export, and deleted after it. */
  readonly now: Snapshot;
  /** Oldest first. Those that are not taken yet are left out. */
  readonly known: readonly Snapshot[];
}

export async function writeExport(
  connection: ClusterConnection,
  target: string,
  { subject, now, known }: Exported,
): Promise<void> {
  const kept = known.filter(({ status }) => isTrue(status, 'Ready'));
  const draft = `${target}.part`;
  try {
    await using file = await open(draft, 'w', 0o600);
    const archive = writeArchive(file, systemClock.now());
    const exported = [];
    for (const one of kept) {
      const short = shortNameOf(one);
      const { spec } = one;
      const { disk } = await save(connection, archive, one, snapshotEntry(short));
      exported.push({ name: short, expiresAt: spec.expiresAt, description: spec.description, ...disk });
    }
    const { disk, idCount } = await save(connection, archive, now, diskEntry);
    const index = buildIndex({
      createdAt: formatTimestamp(systemClock.now()),
      ...withIdCount(subject, idCount),
      disk,
      snapshots: exported,
    });
    await archive.add(indexEntry, oneChunk(`${JSON.stringify(index, undefined, 2)}\n`));
    await archive.end();
    await rename(draft, target);
  } catch (error) {
    await rm(draft, { force: true });
    throw error;
  } finally {
    await removeSnapshot(connection, now);
  }
  console.error(
    `Wrote ${target} with ${(subject.instance ?? subject.volume)?.name ?? ''} and ${kept.length} of its snapshots`,
  );
}

/** The disk may have more IDs than the spec asks for: the setting was removed, or is in a profile that the importer lacks. */
function withIdCount(subject: Exported['subject'], idCount: number): Exported['subject'] {
  const { instance } = subject;
  // A disk reserves whole multiples of 65,536.
  if (instance === undefined || (instance.spec.security?.idmapSize ?? 0) > idCount - 65_536) return subject;
  const security = { ...instance.spec.security, idmapSize: idCount };
  return { instance: { ...instance, spec: { ...instance.spec, security } } };
}

async function save(
  { endpoint, signal }: ClusterConnection,
  archive: ArchiveWriter,
  { metadata: { name, namespace = '' } }: Snapshot,
  entry: string,
): Promise<{ readonly disk: ExportedDisk; readonly idCount: number }> {
  const path = `${resourcePath(snapshots, { name, namespace })}/content`;
  const response = await sendContent(endpoint, { method: 'GET', path }, signal);
  const hash = createHash('sha256');
  await archive.add(entry, hashed(response, hash));
  const metadataBytes = Number(response.headers[metadataBytesHeader]);
  const idCount = Number(response.headers[idCountHeader] ?? 0);
  return { disk: { digest: `sha256:${hash.digest('hex')}`, metadataBytes }, idCount };
}

async function* hashed(
  response: IncomingMessage,
  hash: ReturnType<typeof createHash>,
): AsyncGenerator<Buffer> {
  for await (const chunk of response as AsyncIterable<Buffer>) {
    hash.update(chunk);
    yield chunk;
  }
}

async function* oneChunk(text: string): AsyncGenerator<Buffer> {
  yield await Promise.resolve(Buffer.from(text));
}
