import { sanitizeLine } from '../../base/sanitize-line.ts';

/** Shows progress: as one redrawn line on a terminal, and otherwise as one line per change. */
export interface ProgressLine extends Disposable {
  /** A percentage in the message, such as "40 %", is also drawn as a bar. */
  show(message: string): void;
  /** Clears the line for other output. */
  clear(): void;
}

interface Output {
  readonly isTTY?: boolean;
  readonly columns?: number;
  write(text: string): unknown;
}

/** Work that finishes within this time prints no progress. */
const quietMs = 3_000;
const quietLogMs = 10_000;
const barWidth = 20;
const eraseLine = '\r\u001b[K';

export function openProgressLine(output: Output = process.stderr): ProgressLine {
  let shown = '';
  let shownMs = 0;
  const clear = (): void => {
    if (output.isTTY !== true || shown === '') return;
    output.write(eraseLine);
    shown = '';
  };
  return {
    show(text) {
      const message = sanitizeLine(text);
      if (message === shown) return;
      const isSameWork = mentionsByteCount(message) && mentionsByteCount(shown);
      if (output.isTTY !== true && isSameWork && performance.now() - shownMs < quietLogMs) return;
      shown = message;
      shownMs = performance.now();
      // A line that wraps cannot be redrawn.
      const line = fitLine(message, (output.columns || 80) - 1);
      output.write(output.isTTY === true ? `${eraseLine}${line}` : `${message}\n`);
    },
    clear,
    [Symbol.dispose]: clear,
  };
}

/** For frequent progress updates: a log gets an occasional line, not one for each percent. */
export function openQuietProgress(): Omit<ProgressLine, 'clear'> {
  const line = openProgressLine();
  const startMs = performance.now();
  let shownMs = -Infinity;
  return {
    show(message) {
      const nowMs = performance.now();
      if (!isWorthShowing(nowMs - startMs) || (!process.stderr.isTTY && nowMs - shownMs < quietLogMs)) return;
      shownMs = nowMs;
      line.show(message);
    },
    [Symbol.dispose]: () => line.clear(),
  };
}

/** A terminal shows every message, because the line is erased again. A log gets only those that have lasted a while. */
export function isWorthShowing(stoodMs: number): boolean {
  return process.stderr.isTTY || stoodMs >= quietMs;
}

/** Such a message changes all the time, so a log gets it at intervals. */
export function mentionsByteCount(message: string): boolean {
  return /\dB of |iB of /.test(message);
}

/** The figures of a copy are at the end of its message, and matter more than the bar. */
function fitLine(message: string, width: number): string {
  const line = `${drawBar(message)}${message}`;
  if (line.length <= width || !mentionsByteCount(message)) return line.slice(0, width);
  return message.length <= width ? message : `…${message.slice(1 - width)}`;
}

function drawBar(message: string): string {
  const percent = /\b(100|\d\d?) %/.exec(message)?.[1];
  if (percent === undefined) return '';
  return `[${'#'.repeat(Math.floor((Number(percent) * barWidth) / 100)).padEnd(barWidth)}] `;
}
