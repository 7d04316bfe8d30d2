import assert from 'node:assert/strict';
import { constants, createDeflate } from 'node:zlib';
import { headerDictionary } from '../../../../../src/apiserver/channels/spdy/header-dictionary.ts';
import { HeaderReader, parseHeaders } from '../../../../../src/apiserver/channels/spdy/header-reader.ts';

const number = (value: number): Buffer => Buffer.from([value >>> 24, value >>> 16, value >>> 8, value]);
const text = (value: string): Buffer => Buffer.concat([number(value.length), Buffer.from(value)]);
const build = (headers: Readonly<Record<string, string>>): Buffer => {
  const entries = Object.entries(headers);
  return Buffer.concat([number(entries.length), ...entries.flat().map(text)]);
};

/** As clients do it: one stream for all blocks of a connection, flushed after each. */
async function compress(blocks: readonly Buffer[], dictionary = headerDictionary) {
  const deflate = createDeflate({ flush: constants.Z_SYNC_FLUSH, dictionary });
  const compressed: Buffer[] = [];
  for (const block of blocks) {
    await new Promise((resolve) => deflate.write(block, resolve));
    compressed.push(deflate.read() as Buffer);
  }
  deflate.destroy();
  return compressed;
}

describe('apiserver/channels/spdy/header-reader', () => {
  it('reads blocks that depend on any amount of earlier compression state', async () => {
    const all = Array.from({ length: 12 }, (_, index) => ({
      streamtype: index % 2 === 0 ? 'error' : 'data',
      requestid: `${index}`,
      // Random enough to fill the window several times.
      filling: Array.from({ length: 900 }, (_nothing, at) =>
        ((at + 1) * (index + 3) * 7919).toString(36),
      ).join(),
    }));
    const reader = new HeaderReader();
    const blocks = await compress(all.map(build));
    assert.deepEqual(
      blocks.map((block) => Object.fromEntries(reader.read(block))),
      all,
    );
  });

  it('refuses a block that inflates beyond the header size limit', async () => {
    const [bomb = Buffer.alloc(0)] = await compress([Buffer.alloc(1_000_000)]);
    assert.ok(bomb.length < 16 * 1024, 'it passes for a control frame');
    assert.throws(() => new HeaderReader().read(bomb), /badly compressed, or too long/);
  });

  it('refuses other compressions', async () => {
    const [plain = Buffer.alloc(0)] = await compress([build({ a: 'b' })], Buffer.alloc(0));
    assert.throws(() => new HeaderReader().read(plain), /with the SPDY dictionary/);
    assert.throws(() => new HeaderReader().read(Buffer.alloc(0)), /with the SPDY dictionary/);
    const rubbish = Buffer.from([0x78, 0xbb, 0, 0, 0, 0, 0xff, 0xff, 0xff]);
    assert.throws(() => new HeaderReader().read(rubbish), /badly compressed/);
  });

  const broken = [
    { name: 'nothing', plain: Buffer.alloc(0), want: /are truncated/ },
    {
      name: 'a header less than announced',
      plain: Buffer.concat([number(2), text('a'), text('b')]),
      want: /are truncated/,
    },
    { name: 'a million headers', plain: number(1_000_000), want: /1000000; the limit is 64/ },
    {
      name: 'a text longer than the rest',
      plain: Buffer.concat([number(1), number(9), Buffer.from('a')]),
      want: /length of 9;/,
    },
    {
      name: 'a text of 4 GiB',
      plain: Buffer.concat([number(1), number(0xffff_ffff)]),
      want: /length of 4294967295;/,
    },
  ];
  for (const { name, plain, want } of broken) {
    it(`refuses ${name}`, () => assert.throws(() => parseHeaders(plain), want));
  }
});
