import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import {
  connectToLeader,
  createJsonMessageSplitter,
} from '../../../../src/controllers/ovn/ovsdb-connection.ts';

describe('controllers/ovn/ovsdb-connection', () => {
  it('splits messages at any chunk boundary', () => {
    const messages = ['{"a":"}\\"{\\\\"}', '{"b":{"c":[]}}'];
    const text = messages.join('');
    for (let at = 0; at <= text.length; at += 1) {
      const split = createJsonMessageSplitter();
      assert.deepEqual([...split(text.slice(0, at)), ...split(text.slice(at))], messages);
    }
  });

  const follows = '{"id":0,"result":[{"rows":[{"leader":false,"connected":true}]}],"error":null}';
  for (const [name, answer, want] of [
    ['says nothing', () => undefined, /timeout/],
    ['hangs up', (socket) => socket.end(), /has closed the connection/],
    ['speaks another language', (socket) => socket.write('{nonsense}'), /does not speak OVSDB/],
    ['follows', (socket) => socket.write(follows), /is not the leader/],
  ] satisfies [string, (socket: Socket) => unknown, RegExp][]) {
    it(`gives up on a server that ${name}`, async () => {
      await using server = createServer((socket) =>
        socket.once('data', () => answer(socket)).on('error', () => undefined),
      );
      await once(server.listen(0, '127.0.0.1'), 'listening');
      const { port } = server.address() as AddressInfo; // it listens on TCP
      await assert.rejects(
        connectToLeader([`tcp:127.0.0.1:${port}`], 'db', undefined, AbortSignal.timeout(500)),
        want,
      );
    });
  }
});
