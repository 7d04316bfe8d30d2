import { createInterface } from 'node:readline';
import type { DiskFillProgress, DiskFillQuery } from '../../api/instance/adoption.ts';
import { resourcePath } from '../../api/resource.ts';
import { sanitizeAndTruncateLine } from '../../base/sanitize-line.ts';
import { sendStreamingRequest } from '../../runtime/send-streaming-request.ts';
import type { LxdObjectBase } from '../../lxd/lxd-objects.ts';
import { openProgressLine } from '../shared/progress-line.ts';
import { chooseCopyMethod, findSourceDiskPath, readIdmapBase } from './find-source-disk-path.ts';
import { resourceOf } from './new-side.ts';
import { pathOf, readSourceObject } from './source-side.ts';
import type { Adoption } from './open-adoption.ts';
import type { Disk } from './plan.ts';
import { snapshotAdoptedDisk, type MissingSnapshot } from './snapshots.ts';

/** Runs one copy pass over the original's current state. Returns true if no data had to be copied. */
export async function copySourceDisk(
  adoption: Adoption,
  disk: Disk,
  pass: 'changing' | 'last',
): Promise<boolean> {
  const { api, signal } = adoption;
  using _mounted =
    chooseCopyMethod(adoption, disk) === 'mounted'
      ? await api.holdMounted(pathOf(disk, '/sftp'), signal)
      : undefined;
  return await fill(adoption, disk, { pass, of: await readSourceObject(adoption, disk) });
}

/** Copies each snapshot into the disk and snapshots that, so that they share data where the pool supports it. */
export async function copySourceSnapshots(
  adoption: Adoption,
  disk: Disk,
  missing: readonly MissingSnapshot[],
): Promise<void> {
  for (const one of missing) {
    await fill(adoption, disk, { pass: 'snapshot', of: one.original, snapshot: one.was });
    await snapshotAdoptedDisk(adoption, disk, one);
  }
}

interface Pass extends Pick<DiskFillQuery, 'pass'> {
  /** The source object whose config describes how the disk's files are stored. */
  readonly of: LxdObjectBase;
  readonly snapshot?: string;
}

async function fill(
  { endpoint, here, signal }: Adoption,
  disk: Disk,
  { pass, of, snapshot }: Pass,
): Promise<boolean> {
  const what = [disk.original.name, snapshot].filter(Boolean).join('/');
  const base = readIdmapBase(of);
  if (here === undefined || base === undefined)
    throw new Error(
      `${what} is stored with the IDs of a raw.idmap; delete it from the source, or use "muster import"`,
    );
  const { pid, directory } = here.daemon;
  const query = new URLSearchParams({
    pid: `${pid}`,
    base: `${base}`,
    pass,
    folder: `${directory}/${findSourceDiskPath(disk, snapshot)}`,
  });
  const path = `${resourcePath(resourceOf(disk), disk.object.metadata)}/fill?${query.toString()}`;
  const response = await sendStreamingRequest(endpoint, { method: 'PUT', path }, signal);
  using line = openProgressLine();
  try {
    for await (const text of createInterface({ input: response, signal })) {
      const news = JSON.parse(text) as DiskFillProgress; // the format of the member's progress lines
      if ('isShared' in news) return news.isShared;
      if ('error' in news) throw new Error(sanitizeAndTruncateLine(news.error, 1_000));
      line.show(`${what}: ${news.progress}`, news.bytes);
    }
    throw new Error('its member closed the connection');
  } catch (cause) {
    signal.throwIfAborted();
    throw new Error(`copying ${what}`, { cause });
  } finally {
    response.destroy();
  }
}
