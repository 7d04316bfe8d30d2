import { formatAge } from '../api/formats/human-age.ts';
import { systemClock } from '../base/clock.ts';
import { repeat } from '../base/repeat.ts';
import { systemCodeOf } from '../base/system-code-of.ts';
import { exportArchive, type ExportRequest } from '../export/export-archive.ts';
import { sendStreamingRequest } from '../runtime/send-streaming-request.ts';
import type { ClusterConnection } from './shared/cluster-connection.ts';
import { toExportClient, findSubresource, rethrowAsUsageError } from './shared/export-routes.ts';
import { openExport } from './import/open-export.ts';
import { findScratchDirectory } from './import/scratch-file.ts';
import { readVolumeFlags, type VolumeFlags } from './instance/shared/attached-volumes.ts';
import { getInstance } from './instance/shared/instance-access.ts';
import { chooseOutputFile, openDraft } from './shared/output-file.ts';
import { openQuietProgress } from './shared/progress-line.ts';
import { getVolume, type TargetFlags } from './volume/volume-access.ts';

export async function exportInstance(
  connection: ClusterConnection,
  name: string,
  target: string | undefined,
  { instanceOnly = false, ...flags }: VolumeFlags & { readonly instanceOnly?: boolean },
): Promise<void> {
  const file = await chooseOutputFile(target, `${name}.tar`);
  await getInstance(connection, name);
  await download(
    connection,
    { of: { kind: 'Instance', name }, withSnapshots: !instanceOnly, withVolumes: readVolumeFlags(flags) },
    file,
  ).catch(rethrowAsUsageError);
}

export async function exportVolume(
  connection: ClusterConnection,
  pool: string,
  name: string,
  target: string | undefined,
  { volumeOnly = false, ...flags }: TargetFlags & { readonly volumeOnly?: boolean },
): Promise<void> {
  const { metadata } = await getVolume(connection, pool, name, flags);
  const of = { kind: 'StorageVolume', name: metadata.name } as const;
  const file = await chooseOutputFile(target, `${name}.tar`);
  await download(connection, { of, withSnapshots: !volumeOnly }, file).catch(rethrowAsUsageError);
}

/** The file appears only when it is complete. */
async function download(
  connection: ClusterConnection,
  order: Omit<ExportRequest, 'spoolDirectory'>,
  target: string,
): Promise<void> {
  const { endpoint, signal } = connection;
  const { of, withSnapshots, withVolumes } = order;
  const query = `snapshots=${String(withSnapshots)}${withVolumes === undefined ? '' : `&volumes=${withVolumes}`}`;
  try {
    await using draft = await openDraft(target);
    using progress = openQuietProgress();
    const path = await findSubresource(connection, of, 'export');
    const content: AsyncIterable<Buffer> =
      path === undefined
        ? exportArchive(toExportClient(connection), { ...order, spoolDirectory: findScratchDirectory() })
        : await sendStreamingRequest(endpoint, { method: 'GET', path: `${path}?${query}` }, signal);
    let sizeBytes = 0;
    let receivedMs = performance.now();
    // A disk is packed before its first byte is sent, because its entry begins with its size.
    const showPacking = (): void => {
      const seconds = (performance.now() - receivedMs) / 1_000;
      if (seconds > 2) progress.show(`Packing a disk, for ${formatAge(seconds)} so far`);
    };
    using _timer = { [Symbol.dispose]: repeat(systemClock, () => 1_000, showPacking) };
    for await (const chunk of content) {
      await draft.handle.appendFile(chunk);
      receivedMs = performance.now();
      progress.show(`Downloading: ${Math.floor((sizeBytes += chunk.length) / 1024 ** 2)} MiB`);
    }
    await draft.commit();
  } catch (cause) {
    throw systemCodeOf(cause) === 'ECONNRESET'
      ? new Error(`the export of ${of.name} was interrupted; the member's log shows why`)
      : cause;
  }
  await using written = await openExport(target);
  const { instance, volume, snapshots, volumes } = written.index;
  const attached = volumes?.map(({ name }) => `, its volume ${name}`).join('') ?? '';
  console.error(
    `Wrote ${target} with ${(instance ?? volume)?.name ?? ''}${attached} and ${snapshots.length} of its snapshots`,
  );
}
