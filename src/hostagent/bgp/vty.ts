import { connect, type Socket } from 'node:net';
import { addAbortSignal } from 'node:stream';
import { HostError } from '../exec/host-error.ts';

const maxBytes = 4 * 1024 ** 2;
// A response ends with three zero bytes and a status byte.
const endBytes = 4;

/**
 * A client for the command line of an FRR daemon, on the socket that vtysh uses. Starting vtysh for each poll
 * would cost far more, and would expose passwords.
 */
export class Vty implements Disposable {
  readonly #socket: Socket;
  readonly #chunks: AsyncIterator<Buffer, undefined>;

  constructor(path: string, signal: AbortSignal) {
    this.#socket = addAbortSignal(signal, connect(path));
    this.#chunks = this.#socket[Symbol.asyncIterator]();
  }

  async try(line: string): Promise<{ readonly isDone: boolean; readonly text: string }> {
    this.#socket.write(`${line}\0`);
    let answer = Buffer.alloc(0);
    while (answer.length < endBytes || answer.readUIntBE(answer.length - endBytes, 3) !== 0) {
      const { value } = await this.#chunks.next();
      if (value === undefined || answer.length > maxBytes)
        throw new HostError('CommandFailed', 'querying bgpd: unexpected response');
      answer = Buffer.concat([answer, value]);
    }
    return { isDone: answer.at(-1) === 0, text: answer.subarray(0, -endBytes).toString() };
  }

  async ask(line: string): Promise<string> {
    const { isDone, text } = await this.try(line);
    if (isDone) return text;
    const said = line.includes(' password ') ? 'a password' : `"${line}": ${text.trim()}`;
    throw new HostError('CommandFailed', `configuring bgpd: it refused ${said}`);
  }

  [Symbol.dispose](): void {
    this.#socket.destroy();
  }
}
