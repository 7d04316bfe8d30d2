import type { StreamedCommand } from '../../exec/stream-command.ts';
import type { Reception, TransferCall } from '../../transfer/volume-transfer.ts';
import type { Disk } from '../block/block-devices.ts';
import type { PoolRef } from '../driver.ts';

export type StreamCall = Extract<TransferCall, { kind: 'stream' }>;

/** A snapshot of a reception, or the volume itself. */
export type StreamPart = Pick<Reception, 'source' | 'tag' | 'volume'> & Pick<StreamCall, 'snapshot'>;

/** A backend's own way to send a disk, or what has changed in it. */
export interface DiskStreams {
  readonly format: string;
  /** What it sends is kept as a disk: see `nameSent`. */
  describeSending(pool: PoolRef, disk: Disk, call: StreamCall, signal: AbortSignal): Promise<StreamedCommand>;
  /** A new disk of that name. It builds on what has arrived of the volume before. */
  receive(pool: PoolRef, name: string, part: StreamPart, signal: AbortSignal): Promise<Disk>;
}
