import assert from 'node:assert/strict';
import { appendFileSync, mkdtempSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createLineFile, type LineFileOptions } from '../../../src/apiserver/audit/line-file.ts';
import { readLines } from '../../../src/apiserver/audit/read-lines.ts';
import { silentLogger } from '../../../src/base/logger.ts';

const mebibyte = 1024 * 1024;
const line = (number: number): string => String(number).padEnd(499, 'x');
const numbers = (from: number, count: number): number[] =>
  Array.from({ length: count }, (_, index) => from + index);

describe('apiserver/audit: reading the files', function () {
  this.timeout(60_000);
  let directory: string;
  let options: LineFileOptions;

  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'muster-audit-'));
    options = { path: join(directory, 'audit.log'), maxBytes: 3 * mebibyte, maxBackups: 2 };
  });
  afterEach(() => rmSync(directory, { recursive: true, force: true }));

  async function write(from: number, count: number): Promise<void> {
    const file = createLineFile(options, { logger: silentLogger, dropped: () => assert.fail('dropped') });
    for (const number of numbers(from, count)) file.write(line(number));
    await file.flush();
  }

  async function readAll(from?: string, sinceMs = 0) {
    const all = { read: [] as number[], cursor: from, pageCount: 0, tornCount: 0, hasGap: false };
    for (let hasMore = true; hasMore; all.pageCount += 1) {
      const page = await readLines(options, { cursor: all.cursor, sinceMs });
      assert(page.lines.join('').length <= mebibyte);
      all.read.push(...page.lines.map((text) => Number.parseInt(text, 10)));
      [hasMore, all.cursor, all.hasGap] = [page.hasMore, page.cursor, all.hasGap || page.hasGap];
      all.tornCount += page.tornCount;
    }
    return all;
  }

  it('reads each line once, in bounded pages, while the files are rotated', async () => {
    assert.deepEqual((await readAll()).read, []);
    await write(0, 5_000);
    const first = await readLines(options, { cursor: undefined, sinceMs: 0 });
    await write(5_000, 5_000);
    await write(10_000, 5_000);
    const rest = await readAll(first.cursor);
    assert.deepEqual(rest.read, numbers(first.lines.length, 15_000 - first.lines.length));
    assert.deepEqual([rest.pageCount, rest.hasGap], [8, false]);
    await write(15_000, 1);
    assert.deepEqual((await readAll(rest.cursor)).read, [15_000]);
  });

  it('reports that the log file being read is gone, although another file has reused the inode', async () => {
    await write(0, 10);
    const { cursor } = await readAll();
    writeFileSync(options.path, `${numbers(100, 20).map(line).join('\n')}\n`);
    const { read, hasGap } = await readAll(cursor);
    assert.deepEqual([read, hasGap], [numbers(100, 20), true]);
  });

  it('skips files that are older than the requested time', async () => {
    await write(0, 5_000);
    await write(5_000, 2_000);
    utimesSync(`${options.path}.1`, 1, 1);
    assert.deepEqual((await readAll(undefined, 60_000)).read, numbers(5_000, 2_000));
  });

  it('waits for a line that is being written, and passes over one that never ends', async () => {
    writeFileSync(`${options.path}.1`, `${line(1)}\n${'9'.repeat(2 * mebibyte + 5)}`);
    writeFileSync(options.path, `${line(2)}\n3`);
    const { read, cursor, tornCount } = await readAll();
    assert.deepEqual([read, tornCount], [[1, 2], 3]);
    appendFileSync(options.path, '4\n');
    assert.deepEqual((await readAll(cursor)).read, [34]);
  });

  it('loses no new line after a partial line that a crash has left', async () => {
    writeFileSync(options.path, '{"kind":"Ev');
    await write(7, 1);
    assert.equal(readFileSync(options.path, 'utf8'), `{"kind":"Ev\n${line(7)}\n`);
  });
});
