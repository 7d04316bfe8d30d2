import crypto from 'node:crypto';
import { syncBuiltinESMExports } from 'node:module';

import { createRandom, type Random } from '../../proof/random.ts';

const state = { random: createRandom(0) };

/** UIDs, generated names and the jitter of retries then follow from this source. Keys do not, and no decision depends on them. */
export function seedRandomness(random: Random): void {
  state.random = random;
}

export function installSeededRandomness(): void {
  const randomBytes = (count: number): Buffer =>
    Buffer.from(Array.from({ length: count }, () => state.random.between(0, 255)));
  Math.random = () => state.random.next();
  Object.assign(crypto, {
    randomBytes,
    randomInt: (first: number, second?: number) =>
      second === undefined ? state.random.between(0, first - 1) : state.random.between(first, second - 1),
    randomUUID: () =>
      randomBytes(16)
        .toString('hex')
        .replace(/^(.{8})(.{4}).(.{3}).(.{3})/, '$1-$2-4$3-8$4-'),
  });
  syncBuiltinESMExports();
}
