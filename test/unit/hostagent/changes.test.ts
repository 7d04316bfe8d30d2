import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { createProgressMeter } from '../../../src/api/formats/progress.ts';
import { repeatPrecopyPasses } from '../../../src/hostagent/move/repeat-passes.ts';
import { parseThinDump } from '../../../src/hostagent/storage/lvm/thin-changes.ts';
import { parseStreamDump } from '../../../src/hostagent/storage/zfs/zfs-changes.ts';
import { listPossiblyChangedFiles } from '../../../src/hostagent/storage/transfer/plan-refresh.ts';

describe('the changes that a pool reports', () => {
  it('reads writes and freed ranges from zstream, and fails if it has skipped a record', async () => {
    const lines = [
      'WRITE object = 2 type = 19 checksum type = 2 compression type = 0 flags = 0 offset = 512 logical_size = 1024 compressed_size = 0',
      'FREE object = 2 offset = 4096 length = -1',
      '\tTotal DRR_WRITE records = 1 (1024 bytes)',
      '\tTotal DRR_FREE records = 1 (0 bytes)',
    ];
    const parse = (some: readonly string[]) => Array.fromAsync(parseStreamDump(Readable.from(some)));
    assert.deepEqual(await parse(lines), [
      { inode: 2, offset: 512, lengthBytes: 1024 },
      { inode: 2, offset: 4096, lengthBytes: Infinity },
    ]);
    for (const some of [lines.slice(1), []]) await assert.rejects(parse(some), /do not match its summary/);
  });

  it('gives a thin block the same version in each dump, unless the snapshot itself has written it', async () => {
    const lines = [
      '<superblock uuid="" time="3" data_block_size="128">',
      '<device dev_id="2" mapped_blocks="3" creation_time="3" snap_time="3">',
      '<range_mapping origin_begin="1" data_begin="9" length="2" time="2"/>',
      '<single_mapping origin_block="5" data_block="4" time="3"/>',
    ];
    const parse = (some: readonly string[]) => Array.fromAsync(parseThinDump(Readable.from(some)));
    const first = await parse(lines);
    const second = await parse(lines);
    assert.deepEqual(first[0], { offset: 65_536, lengthBytes: 131_072, version: second[0]?.version });
    assert.notEqual(first[1]?.version, second[1]?.version);
    await assert.rejects(parse(lines.slice(0, -1)), /do not match their count/);
  });
});

describe('the refresh of a replica', () => {
  const lines = ['\ta:0:0', 'b:0:0', 'c:0:0', '\tc:10:5', 'c:15:5', '\tc:5:5'];

  it('compares the files that no longer match a counterpart, except for ranges known to be equal', async () => {
    assert.deepEqual(await Array.fromAsync(listPossiblyChangedFiles(Readable.from(lines))), [
      { path: 'b', equal: [] },
      {
        path: 'c',
        equal: [
          [5, 10],
          [10, 15],
        ],
      },
    ]);
  });
});

describe('a long copy', () => {
  let nowMs = 0;
  const clock = { monotonicMs: () => nowMs };

  it('shows its bytes, its total and the time left', () => {
    const show = createProgressMeter(clock, 'read');
    assert.deepEqual(show({ doneBytes: 0 }), ['0B read', { done: 0 }]);
    nowMs += 10_000;
    assert.deepEqual(show({ doneBytes: 100, totalBytes: 400 }), [
      '100B of 400B read (25 %), about 30s left',
      { done: 100, total: 400 },
    ]);
    assert.deepEqual(show({ doneBytes: 100, totalBytes: 400, isUpperBound: true }), [
      '100B of at most 400B read, up to 30s left',
      { done: 100 },
    ]);
    assert.deepEqual(show({ doneBytes: 500, totalBytes: 400 }), ['500B read', { done: 500 }]);
  });

  for (const [seconds, count] of [
    [[1], 1],
    [[60, 10, 2], 3],
    [[60, 40], 2],
  ] as const)
    it(`stops the pre-copy passes of a move after passes of ${seconds.join(', ')} s`, async () => {
      let passes = 0;
      await repeatPrecopyPasses(clock, () =>
        Promise.resolve(void (nowMs += 1_000 * (seconds[passes++] ?? 99))),
      );
      assert.equal(passes, count);
    });
});
