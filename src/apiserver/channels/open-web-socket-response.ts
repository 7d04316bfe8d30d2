import { Writable } from 'node:stream';
import type { WebSocket } from 'ws';
import { awaitWriteCallback } from '../../base/await-write-callback.ts';
import { chooseProtocol, upgradeToWebSocket, type UpgradeRequest } from './take-connection.ts';

const base64Protocol = 'base64.binary.k8s.io';
/** The empty string is for a client that requests no subprotocol. */
const protocols = ['binary.k8s.io', base64Protocol, ''];
const unreadBytesMax = 4 * 1024 * 1024;

/**
 * Streams a response as WebSocket messages, which is how browsers request it. A watch writes whole `lines`, each sent as a
 * text message. A log writes `bytes`, which are encoded according to the client's subprotocol.
 */
export async function openWebSocketResponse(
  upgrade: UpgradeRequest,
  content: 'bytes' | 'lines',
): Promise<Writable> {
  const protocol = chooseProtocol(upgrade.request, protocols);
  const socket = await upgradeToWebSocket(upgrade, protocol);
  const split = (chunk: Buffer): readonly (Buffer | string)[] => {
    if (content === 'lines') return chunk.toString().trimEnd().split('\n');
    return [protocol === base64Protocol ? chunk.toString('base64') : chunk];
  };
  const messages = new Writable({
    write(chunk: Buffer, _encoding, done) {
      sendAll(socket, split(chunk)).then(() => done(), done);
    },
    destroy(_error, done) {
      if (this.writableFinished) socket.close(1000);
      else socket.terminate();
      done(); // the writer is notified by the "close" event
    },
  });
  socket.on('error', () => messages.destroy());
  socket.on('close', () => messages.destroy());
  // Every ping gets a pong, which would pile up for a client that reads nothing.
  socket.on('ping', () => {
    if (socket.bufferedAmount > unreadBytesMax) socket.terminate();
  });
  return messages;
}

async function sendAll(socket: WebSocket, messages: readonly (Buffer | string)[]): Promise<void> {
  for (const message of messages) await awaitWriteCallback((done) => socket.send(message, done));
}
