import { parseBytes, QuantityError } from '../formats/quantity.ts';
import type { ExpandedInstance } from '../instance/expand-instance.ts';
import { percentOfMemory, readMemoryPercent } from './allocatable.ts';

/** What an instance reserves on its member, running or not. This equals its limits; no limit reserves nothing. */
export interface ResourceDemand {
  readonly cpus: number;
  readonly memoryBytes: number;
  /** Set for a limit in percent. `memoryBytes` is then that of one host, or 0 if none is known. */
  readonly memoryPercent?: number;
  readonly pool: string;
  readonly diskBytes: number;
}

// Caps each size, so that sums stay exact whatever a spec contains.
const maxBytes = 2 ** 48;

export function resourceDemandOf(
  { resources, devices }: Pick<ExpandedInstance, 'devices' | 'resources'>,
  hostBytes = 0,
): ResourceDemand {
  const memoryPercent = readMemoryPercent(resources.memory);
  const { pool = '', size } = [...devices.values()].find(({ disk }) => disk?.path === '/')?.disk ?? {};
  return {
    cpus: resources.cpus ?? 0,
    ...(memoryPercent === undefined
      ? { memoryBytes: readBytes(resources.memory) }
      : { memoryBytes: percentOfMemory(memoryPercent, hostBytes), memoryPercent }),
    pool,
    diskBytes: readBytes(size),
  };
}

export function readBytes(size: string | undefined): number {
  try {
    return size === undefined ? 0 : Math.min(parseBytes(size), maxBytes);
  } catch (error) {
    // The schema has validated the format, so the size must be too large.
    if (error instanceof QuantityError) return maxBytes;
    throw error;
  }
}

/** Rounds up, and returns a small integer that V8 stores unboxed. */
export function toMebibytes(bytes: number): number {
  return Math.min(Math.ceil(bytes / 2 ** 20), 2 ** 30) | 0;
}
