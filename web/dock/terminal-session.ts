import { signal } from '@preact/signals';
import type { Terminal } from '@xterm/xterm';

import { channels, readExit } from '../../src/api/formats/channels.ts';
import type { Query } from '../model/links.ts';
import { openChannel, type Channel, type ChannelEnd } from './channel.ts';
import type { Pane } from './panes.ts';
import { filterTerminalSequences, writeInPieces } from './filter-terminal-sequences.ts';

const streams = { stdin: 'true', stdout: 'true', tty: 'true' };
const takenOverCode = 4_000;
const maxAttempts = 30;
// A browser cannot pause a WebSocket, so a terminal that is this far behind disconnects until it has caught up.
const maxBehindBytes = 4 * 2 ** 20;

function sourceOf({ kind, id }: Pane): readonly [subresource: string, query: Query] {
  if (kind === 'shell') return ['exec', { ...streams, keep: id, env: 'TERM=xterm-256color' }];
  return kind === 'log' ? ['log', { follow: 'true', tailLines: '2000' }] : ['console', streams];
}

/** Connects a terminal to a shell, a console or a log, and reconnects when the connection breaks. */
export class TerminalSession {
  /** Absent while it is connected. */
  readonly trouble = signal<{ readonly text: string; readonly isFinal: boolean } | undefined>(undefined);
  readonly #pane: Pane;
  readonly #terminal: Terminal;
  #channel: Channel | undefined;
  #timer: number | undefined;
  #attempts = 0;
  #behindBytes = 0;

  constructor(pane: Pane, terminal: Terminal) {
    this.#pane = pane;
    this.#terminal = terminal;
    filterTerminalSequences(terminal);
    terminal.onData((text) => this.#channel?.send(channels.stdin, new TextEncoder().encode(text)));
    terminal.onResize(() => this.#sendSize());
  }

  connect(): void {
    const { kind } = this.#pane;
    const [subresource, query] = sourceOf(this.#pane);
    this.#channel = openChannel(this.#pane, subresource, query, {
      onOpen: () => {
        // The member replays the recent output.
        if (kind !== 'console') this.#terminal.reset();
        this.#attempts = 0;
        this.trouble.value = undefined;
        this.#sendSize();
      },
      onOutput: (bytes) => this.#write(bytes),
      onEnd: (end) => this.#onEnd(end),
    });
  }

  close(how: 'for good' | 'for now'): void {
    clearTimeout(this.#timer);
    this.#channel?.close(how);
    this.#channel = undefined;
  }

  #write(bytes: Uint8Array): void {
    this.#behindBytes += bytes.length;
    writeInPieces(this.#terminal, bytes, () => (this.#behindBytes -= bytes.length));
    if (this.#behindBytes < maxBehindBytes) return;
    this.close('for now');
    this.#connectLater();
  }

  #sendSize(): void {
    const size = { Width: this.#terminal.cols, Height: this.#terminal.rows };
    this.#channel?.send(channels.resize, new TextEncoder().encode(JSON.stringify(size)));
  }

  #onEnd(end: ChannelEnd): void {
    this.#attempts += 1;
    const last = this.#describeFinal(end);
    this.trouble.value = { text: last ?? 'Disconnected. Reconnecting…', isFinal: last !== undefined };
    if (last === undefined) this.#connectLater();
  }

  /** Returns the message for a final end, or undefined if reconnecting may help. */
  #describeFinal({ code, status }: ChannelEnd): string | undefined {
    const { kind, name } = this.#pane;
    if (code === takenOverCode) return 'This shell was taken over by another tab.';
    if (code === 1_000)
      return (
        (status !== undefined && readExit(status) === undefined ? status.message : undefined) ??
        `The ${kind} session ended.`
      );
    if (this.#attempts <= maxAttempts) return undefined;
    return `Cannot connect to the ${kind} of ${name}. Check that the instance is running and its member is online.`;
  }

  #connectLater(): void {
    this.#timer = setTimeout(
      () => (this.#behindBytes > 0 ? this.#connectLater() : this.connect()),
      Math.min(100 * 2 ** this.#attempts, 2_000),
    );
  }
}
