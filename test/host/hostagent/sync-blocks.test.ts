import assert from 'node:assert/strict';
import {
  closeSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { silentLogger } from '../../../src/base/logger.ts';
import { createCommandBroker, type CommandBroker } from '../../../src/hostagent/exec/command-broker.ts';
import { createSessionRunner } from '../../../src/hostagent/exec/session-runner.ts';
import type { SessionRunner } from '../../../src/hostagent/exec/session.ts';
import { runWithStreamedInput, streamCommandOutput } from '../../../src/hostagent/exec/stream-command.ts';
import {
  buildReceiveBlocksCommand,
  buildSendBlocksCommand,
} from '../../../src/hostagent/storage/transfer/sync-blocks.ts';

const blockBytes = 65_536;
const recordBytes = 64;

describe('host: hostagent: block-level disk transfers', function () {
  this.timeout(60_000);
  let broker: CommandBroker;
  let sessions: SessionRunner;
  let directory: string;
  const diskOf = (side: 'from' | 'to'): string => join(directory, side, 'rootfs', 'root.img');

  beforeEach(() => {
    broker = createCommandBroker(silentLogger);
    directory = mkdtempSync(join(tmpdir(), 'muster-blocks-'));
    sessions = createSessionRunner(broker, join(directory, 'sessions'));
    for (const side of ['from', 'to']) mkdirSync(join(directory, side, 'rootfs'), { recursive: true });
  });
  afterEach(() => {
    broker.close();
    rmSync(directory, { recursive: true });
  });

  /** One byte in each block, with holes between them. */
  function scatter(disk: string, blocks: number): void {
    const file = openSync(disk, 'w');
    for (let block = 0; block < blocks; block++) writeSync(file, 'x', block * blockBytes + 5_000);
    closeSync(file);
  }

  function receive(feed: Parameters<typeof runWithStreamedInput>[2]): Promise<void> {
    const command = buildReceiveBlocksCommand({ directory: join(directory, 'to'), storedAs: 0 });
    return runWithStreamedInput(sessions, command, feed, AbortSignal.timeout(20_000));
  }

  const send = (digests: Readable, signal: AbortSignal) =>
    streamCommandOutput(sessions, buildSendBlocksCommand(join(directory, 'from')), signal, digests);

  it('use no more space on the target than on the source', async () => {
    scatter(diskOf('from'), 100);
    writeFileSync(diskOf('to'), Buffer.alloc(50 * blockBytes, 'old'));
    await receive(send);
    assert(readFileSync(diskOf('to')).equals(readFileSync(diskOf('from'))));
    const ratio = statSync(diskOf('to')).blocks / statSync(diskOf('from')).blocks;
    assert(ratio < 1.5, `${ratio} times the room`);
  });

  it('send keepalives during a long comparison', async () => {
    scatter(diskOf('from'), 600);
    scatter(diskOf('to'), 600);
    const answered = Promise.withResolvers<undefined>();
    async function* holdBackEnd(digests: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
      let bytes = 0;
      for await (const chunk of digests) {
        bytes += chunk.length;
        yield chunk.subarray(0, -1);
        if (bytes > 600 * recordBytes) await answered.promise;
        yield chunk.subarray(-1);
      }
    }
    await receive(async function* (digests, signal) {
      for await (const chunk of send(Readable.from(holdBackEnd(digests)), signal)) {
        answered.resolve(undefined);
        yield chunk;
      }
    });
    assert(readFileSync(diskOf('to')).equals(readFileSync(diskOf('from'))));
  });
});
