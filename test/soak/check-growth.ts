import { readdirSync, readFileSync } from 'node:fs';

/** What one process holds at one moment. */
export interface Holding {
  readonly mebibytes: number;
  readonly files: number;
}

// A member that leads, or has the VM, holds more than one that does not; so much is no growth.
const tolerated = { mebibytes: 30, files: 30 };

export function measureHolding(pid: number): Holding {
  const kibibytes = /^RssAnon:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1];
  return { mebibytes: Math.round(Number(kibibytes) / 1_024), files: readdirSync(`/proc/${pid}/fd`).length };
}

/**
 * Compares the least that was held in the last third of the time with the least in the second; in the first, caches fill. Work
 * and garbage raise the peaks, and only what is never given back raises the floor.
 */
export function evaluateGrowth(
  samples: readonly Holding[],
): readonly { readonly what: string; readonly isGrowing: boolean }[] {
  const third = Math.floor(samples.length / 3);
  if (third === 0) return [];
  return (['mebibytes', 'files'] as const).map((unit) => {
    const [first = 0, second = 0, last = 0] = [0, 1, 2].map((part) =>
      Math.min(...samples.slice(part * third, (part + 1) * third).map((sample) => sample[unit])),
    );
    return {
      what: `${first}, ${second} and ${last} ${unit} at least, in the thirds of the run`,
      isGrowing: last - second > tolerated[unit],
    };
  });
}
