import { randomInt } from 'node:crypto';
import type { Duplex } from 'node:stream';
import { isJsonObject } from '../../../../base/json-object.ts';
import { HostError } from '../../../exec/host-error.ts';

const maxBytes = 256 * 1024;
// The whole buffer is searched after each chunk, which a guest could exploit by sending one byte at a time.
const maxChunks = 256;

/**
 * Sends one command to qemu-guest-agent, and then closes the connection. The port may hold the rest of an
 * earlier exchange, and buffers unread data, so the command is sent only after the agent has echoed a random ID.
 * The byte 0xff resets both sides.
 */
export async function askQemuAgent(socket: Duplex, execute: string): Promise<unknown> {
  const id = randomInt(2 ** 31);
  const echo = new RegExp(`\xff\\{"return": ?${id}\\}\r?\n`);
  let [text, chunkCount, isSent] = ['', 0, false];
  socket.write(`\xff${JSON.stringify({ execute: 'guest-sync-delimited', arguments: { id } })}\n`, 'latin1');
  for await (const chunk of socket as AsyncIterable<Buffer>) {
    text += chunk.toString('latin1');
    if (text.length > maxBytes || (chunkCount += 1) > maxChunks) break;
    const [, rest] = text.split(echo, 2);
    if (rest === undefined) continue;
    if (!isSent) socket.write(`${JSON.stringify({ execute })}\n`);
    isSent = true;
    if (!rest.includes('\n')) continue;
    const answer: unknown = JSON.parse(rest.slice(0, rest.indexOf('\n')));
    if (isJsonObject(answer) && 'return' in answer) return answer['return'];
    break;
  }
  throw new HostError(
    'Unavailable',
    `asking qemu-guest-agent for ${execute}: it refused, or did not respond`,
  );
}
