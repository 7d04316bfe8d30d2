import type { ReportProgress } from '../../shared/jobs.ts';
import type { VolumeSpec } from '../../storage/driver.ts';
import type { LocatedPool } from '../../storage/locate-pool.ts';
import type { RemoteSource } from './remote-source.ts';
import { endTransfer, readOffer, receiverTagOf } from '../../storage/transfer/volume-transfer.ts';

/** Creates a volume from a snapshot on another member or in another pool. */
export async function copyFromRemoteSnapshot(
  { driver, pool }: LocatedPool,
  {
    volume,
    open,
    isShared,
    idCount = 0,
    ...size
  }: Pick<VolumeSpec, 'disk' | 'idCount' | 'isShared' | 'sizeBytes'> & {
    readonly volume: string;
    readonly open: () => Omit<RemoteSource, 'machine'>;
  },
  signal: AbortSignal,
  report: ReportProgress,
): Promise<void> {
  using remote = open();
  const { source } = remote;
  const tag = receiverTagOf(volume);
  const found = await readOffer(source, signal);
  const offer = {
    ...found,
    snapshots: [],
    isShared: isShared === true,
    idCount: Math.max(idCount, found.idCount ?? 0),
  };
  try {
    await driver.receive(pool, { volume, source, tag, offer, ...size, isChanging: false }, signal, report);
  } finally {
    await endTransfer(source, tag);
  }
}
