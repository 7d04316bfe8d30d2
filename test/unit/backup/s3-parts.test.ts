import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { Readable } from 'node:stream';
import { splitIntoParts } from '../../../src/backup/s3-parts.ts';

const limits = { smallBytes: 4, largeBytes: 10, maxParts: 5 };

/** Returns the sizes of the parts, after checking that they add up to the content. */
async function cut(length: number, chunkBytes: number): Promise<readonly number[]> {
  const content = randomBytes(length);
  const chunks = Array.from({ length: Math.ceil(length / chunkBytes) + 1 }, (_, index) =>
    content.subarray(index * chunkBytes, (index + 1) * chunkBytes),
  );
  const parts = [];
  for await (const { bytes, isLast } of splitIntoParts(Readable.from(chunks), limits))
    parts.push({ bytes: Buffer.from(bytes), isLast });
  assert.deepEqual(Buffer.concat(parts.map(({ bytes }) => bytes)), content);
  assert.equal(
    parts.findIndex(({ isLast }) => isLast),
    parts.length - 1,
  );
  return parts.map(({ bytes }) => bytes.length);
}

describe('backup/s3-parts', () => {
  const cases = [
    [0, [0]],
    [4, [4]],
    [5, [4, 1]],
    [8, [4, 4]],
    [10, [4, 4, 2]],
    [11, [10, 1]],
    [27, [10, 10, 7]],
    [50, [10, 10, 10, 10, 10]],
  ] as const;
  for (const [length, want] of cases)
    it(`cuts ${length} bytes into ${want.join(', ')}, however they arrive`, async () => {
      for (const chunkBytes of [1, 3, 10, 64]) assert.deepEqual(await cut(length, chunkBytes), want);
    });

  it('names the limit when there would be too many parts', async () => {
    await assert.rejects(cut(51, 3), /too large for S3: the limit is 5 parts/);
  });
});
