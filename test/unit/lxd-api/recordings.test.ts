import assert from 'node:assert/strict';
import type { Call } from '../../../src/lxd-api/call.ts';
import { execOutputRecordingsOf } from '../../../src/lxd-api/streams/recordings.ts';
import { FakeClock } from '../../support/fake-clock.ts';

const full = Buffer.alloc(16 * 1024 ** 2);
const line = Buffer.from('kept\n');

describe("LXD's API: recorded output", () => {
  function open() {
    const member = { operations: {}, lasting: new AbortController().signal, clock: new FakeClock() };
    const callIn = (namespace: string) =>
      ({ ...member, namespace, caller: { name: namespace }, param: () => 'web' }) as unknown as Call;
    const recordings = execOutputRecordingsOf(callIn(''));
    /** Prints the same to both streams, and keeps running. */
    const begin = (namespace: string, output: Buffer) => {
      const streams = recordings.begin(callIn(namespace));
      for (const { stream } of streams) stream.write(output);
      return streams;
    };
    /** Returns why the output is incomplete. */
    const run = (namespace: string, output: Buffer): string | undefined => {
      const streams = begin(namespace, output);
      recordings.end(callIn(namespace), streams);
      return streams[0].truncation ?? streams[1].truncation;
    };
    const sizesIn = (namespace: string) => recordings.list(callIn(namespace)).map(({ size }) => size);
    return { begin, run, sizesIn };
  }

  it("records a project's output while another project's running commands reach their output limit", () => {
    const { begin, run, sizesIn } = open();
    run('b', line);
    const held = [...begin('a', full), ...begin('a', full)];
    assert.equal(held.filter(({ size }) => size === full.length).length, 4);
    assert.throws(() => run('a', line), /running commands of project a use its share/);
    assert.equal(run('b', line), undefined);
    assert.deepEqual(sizesIn('b'), [5, 5, 5, 5]);
  });

  it("evicts a project's own output for its new output", () => {
    const { run, sizesIn } = open();
    run('b', line);
    for (let count = 0; count < 5; count += 1) assert.equal(run('a', full), undefined);
    assert.deepEqual(sizesIn('b'), [5, 5]);
    assert(sizesIn('a').length <= 4);
  });

  it('evicts the finished output of projects that have more, once the member is full', () => {
    const { run, sizesIn } = open();
    run('small', line);
    for (const namespace of ['a', 'a', 'b', 'b', 'c', 'c']) run(namespace, full);
    assert.equal(run('d', Buffer.alloc(2 * 1024 ** 2)), undefined);
    assert.deepEqual(sizesIn('small'), [5, 5]);
  });

  it('limits the number of running commands of each project', () => {
    const { begin, run } = open();
    assert.throws(() => {
      for (let count = 0; count < 4_000; count += 1) begin('a', line);
    }, /Cannot record another command: the running commands of project a/);
    assert.equal(run('b', line), undefined);
  });

  it('reports when one stream is too large', () => {
    assert.match(open().run('a', Buffer.alloc(full.length + 1)) ?? '', /too large/);
  });
});
