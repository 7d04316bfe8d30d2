import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { runDqliteHelper } from '../engine/helper-command.ts';
import { DiskGauge } from './disk-gauge.ts';
import { DiskReserve } from './disk-reserve.ts';
import { measureDisk } from './measure-disk.ts';

export interface DatabaseDiskGaugeOptions {
  readonly databaseDir: string;
  /** The reserve file that is released when the disk is full. */
  readonly reserveFile: string;
  readonly helperPath: string;
  readonly clock: Clock;
  readonly logger: Logger;
}

const reserveLimitMs = 10_000;

/** Creates the gauge for the database's disk, which also maintains the reserve file. */
export function createDatabaseDiskGauge(options: DatabaseDiskGaugeOptions): DiskGauge {
  const { databaseDir, reserveFile, helperPath, clock, logger } = options;
  const reserve = new DiskReserve({
    grow(bytes) {
      const args = ['reserve', '--reserve', reserveFile, '--reserve-bytes', String(bytes)];
      return runDqliteHelper({ helperPath, args, doing: 'reserving space', limitMs: reserveLimitMs });
    },
    clock,
    logger,
  });
  return new DiskGauge({ measure: () => measureDisk(databaseDir, reserveFile), reserve, clock, logger });
}
