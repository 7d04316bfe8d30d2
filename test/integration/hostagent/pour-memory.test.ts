import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, createServer, type AddressInfo } from 'node:net';
import { streamMemory } from '../../../src/hostagent/instance/qemu/migration/migration.ts';

describe('loading saved memory', () => {
  for (const rest of [[], ['more', 'and more']]) {
    it(`ends when QEMU hangs up before the reader has ended, with ${rest.length} chunks left`, async () => {
      await using qemu = createServer((peer) => peer.once('data', () => peer.destroy())).listen(
        0,
        '127.0.0.1',
      );
      await once(qemu, 'listening');
      const socket = connect((qemu.address() as AddressInfo).port, '127.0.0.1').resume();
      async function* read(): AsyncGenerator<Buffer> {
        yield Buffer.from('all');
        await once(socket, 'close');
        yield* rest.map((text) => Buffer.from(text));
      }
      await streamMemory(read(), socket);
      assert.equal(socket.bytesWritten, 3);
    });
  }
});
