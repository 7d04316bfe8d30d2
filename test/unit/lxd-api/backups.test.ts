import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { Readable } from 'node:stream';
import { setTimeout as delay } from 'node:timers/promises';
import { gzipSync } from 'node:zlib';
import { decompress } from '../../../src/lxd-api/streams/import-backup.ts';

describe('lxd-api: decompressing a backup', () => {
  const content = randomBytes(100_000).fill(0, 0, 2);
  const packed = gzipSync(content);
  async function readSlowly(upload: Buffer): Promise<Buffer> {
    const chunks = [];
    for await (const chunk of decompress(Readable.from([upload]))) chunks.push(await delay(1, chunk));
    return Buffer.concat(chunks);
  }

  it('returns the content of a gzip file and of a plain one', async () => {
    assert.deepEqual([await readSlowly(packed), await readSlowly(content)], [content, content]);
  });

  it('refuses a file that is truncated anywhere, without an uncaught error', async () => {
    for (let length = 2; length < packed.length; length += 7_000)
      await assert.rejects(readSlowly(packed.subarray(0, length)), /Cannot read the backup/);
  });
});
