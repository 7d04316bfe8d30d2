import type { StreamedCommand } from '../../exec/stream-command.ts';
import type { ReceiveVolumeRequest, TransferCall } from '../transfer/volume-transfer.ts';
import type { Disk } from '../block/block-devices.ts';
import type { PoolRef } from '../driver.ts';

export type StreamCall = Extract<TransferCall, { kind: 'stream' }>;

/** One part of a volume's transfer: a snapshot, or the volume itself. */
export type StreamPart = Pick<ReceiveVolumeRequest, 'bases' | 'source' | 'tag' | 'volume'> &
  Pick<StreamCall, 'snapshot'>;

/**
 * Returns the format of a volume whose file system and raw disk are sent as two streams. An earlier release does not know that
 * format, and asks for files.
 */
export function formatWithRawDisk({ format }: DiskStreams): string {
  return `${format}-raw`;
}

/** A backend's native stream format for a disk or its changes. */
export interface DiskStreams {
  readonly format: string;
  /** The sent state is kept as a disk: see `nameSentBaseCopy`. */
  describeSending(pool: PoolRef, disk: Disk, call: StreamCall, signal: AbortSignal): Promise<StreamedCommand>;
  /** Receives a stream as a new disk called `name`. The stream may be incremental to a disk that arrived earlier. */
  receive(pool: PoolRef, name: string, part: StreamPart, signal: AbortSignal): Promise<Disk>;
}
