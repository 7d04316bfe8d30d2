import assert from 'node:assert/strict';
import {
  appendFileSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { systemClock as clock } from '../../../src/base/clock.ts';
import { ConsoleLogs } from '../../../src/hostagent/instance/backend/console-log/console-logs.ts';
import {
  formatMarks,
  maxMarks,
  parseMarks,
  downsampleTimeMarks,
} from '../../../src/hostagent/instance/backend/console-log/marks.ts';
import { readLog } from '../../../src/hostagent/instance/backend/console-log/read-log.ts';
import type { LogOptions } from '../../../src/hostagent/instance/driver.ts';
import { waitUntil } from '../../support/wait-until.ts';

describe('hostagent: the timestamps of a console log', () => {
  let directory = '';
  let logs: ConsoleLogs;
  let over: AbortController;
  const restart = (): void => void (logs = new ConsoleLogs({ directory, clock }));
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'muster-console-'));
    mkdirSync(join(directory, 'web'));
    over = new AbortController();
    restart();
  });
  afterEach(async () => {
    over.abort();
    await logs.remove('web', () => rm(directory, { recursive: true }));
  });

  const file = (name = 'console.log') => join(directory, 'web', name);
  const write = (output: string, atSeconds: number, how = appendFileSync): void => {
    how(file(), output);
    utimesSync(file(), 0, atSeconds);
  };
  const open = (options: Partial<LogOptions>) =>
    readLog({ logs, clock }, 'web', { isFollowed: false, ...options }, over.signal);
  /** Shortens each time to its seconds. */
  const read = async (options: Partial<LogOptions> = {}) =>
    (await text(open({ hasTimestamps: true, ...options }))).replaceAll(
      /1970-01-01T00:00:(\d\d)\.000Z/g,
      '$1',
    );

  it('reads a missing log as empty, and dates a log without timestamps by its last write', async () => {
    assert.equal(await read(), '');
    write('a\nb\n', 10);
    assert.equal(await read(), '10 a\n10 b\n');
  });

  it('keeps the times over a restart, and dates a line by its last byte', async () => {
    write('a\nlogin: ', 10);
    assert.equal(await read(), '10 a\n10 login: ');
    write('b\nc\n', 20);
    restart();
    assert.equal(await read(), '10 a\n20 login: b\n20 c\n');
    assert.equal(await read({ sinceMs: 20_000 }), '20 login: b\n20 c\n');
    assert.equal(await read({ sinceMs: 20_001 }), '');
    for (const [lineCount, want] of [
      [0, ''],
      [1, 'c\n'],
      [2, 'login: b\nc\n'],
      [9, 'a\nlogin: b\nc\n'],
    ] as const)
      assert.equal(await read({ lineCount, hasTimestamps: false }), want);
  });

  it('drops the times of a truncated log, even if it has grown past them', async () => {
    write('old\n', 10);
    await read();
    write('new\nnewer\n', 20, writeFileSync);
    restart();
    assert.equal(await read(), '20 new\n20 newer\n');
  });

  it('reads the log if its times are damaged or cannot be written', async () => {
    write('a\n', 10);
    writeFileSync(file('console.times'), '1 50\0\0');
    assert.equal(await read(), '10 a\n');
    rmSync(file('console.times'));
    mkdirSync(file('console.times'));
    write('b\n', 20);
    assert.equal(await read(), '10 a\n20 b\n');
  });

  it('records times while there is no reader', async () => {
    write('', 5);
    logs.track('web');
    for (const [index, line] of ['a\n', 'b\n', 'c\n'].entries()) {
      write(line, 10 + index);
      await waitUntil(() =>
        assert.equal(parseMarks(readFileSync(file('console.times'), 'utf8')).length, index + 1),
      );
    }
    assert.equal(await read(), '10 a\n11 b\n12 c\n');
  });

  it('follows a log through a truncation, without repeating a line', async () => {
    write('a\nb\n', 10);
    const chunks = open({ isFollowed: true, lineCount: 1 });
    const next = async () => String((await chunks.next()).value);
    assert.equal(await next(), 'b\n');
    write('c\nd\n', 20);
    assert.equal(await next(), 'c\nd\n');
    write('e\n', 30, writeFileSync);
    assert.equal(await next(), 'e\n');
  });

  it('thins out bursts of timestamps first, and keeps the last timestamp', () => {
    const marks = Array.from({ length: maxMarks }, (_, index) => ({
      sizeBytes: index + 1,
      checksum: 0,
      atMs: index < 100 ? index * 60_000 : 6_000_000 + index,
    }));
    const thinned = parseMarks(formatMarks(downsampleTimeMarks(marks)));
    assert.deepEqual(
      [thinned.length, thinned.slice(0, 100), thinned.at(-1)],
      [3072, marks.slice(0, 100), marks.at(-1)],
    );
  });
});
