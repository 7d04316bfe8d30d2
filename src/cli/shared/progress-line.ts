import { sanitizeLine } from '../../base/sanitize-line.ts';
import type { ProgressAmount } from '../../api/byte-progress.ts';

/** Shows progress: as one redrawn line on a terminal, and otherwise as one line per change. */
export interface ProgressLine extends Disposable {
  /** A terminal also gets `amount` as a bar. A log gets such messages at intervals, because they change all the time. */
  show(message: string, amount?: ProgressAmount): void;
  /** Like `show`, but a log gets a message without an amount only if it has stood for a while, or after a long silence. */
  showIfLasting(message: string, stoodMs: number, amount?: ProgressAmount): void;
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
/** A log gets no more lines within `quietLogMs`, because a message may also count something in words alone. */
const maxLogLines = 8;
const barWidth = 20;
const eraseLine = '\r\u001b[K';

export function openProgressLine(output: Output = process.stderr): ProgressLine {
  let shown = '';
  let wasCounted = false;
  let shownMs = performance.now();
  let burst = { sinceMs: shownMs, lines: 0 };
  const clear = (): void => {
    if (output.isTTY !== true || shown === '') return;
    output.write(eraseLine);
    shown = '';
  };
  const show: ProgressLine['show'] = (text, amount) => {
    const message = sanitizeLine(text);
    if (message === shown) return;
    const nowMs = performance.now();
    if (nowMs - burst.sinceMs >= quietLogMs) burst = { sinceMs: nowMs, lines: 0 };
    const isSameWork = amount !== undefined && wasCounted && nowMs - shownMs < quietLogMs;
    if (output.isTTY !== true && (isSameWork || burst.lines >= maxLogLines)) return;
    shown = message;
    shownMs = nowMs;
    wasCounted = amount !== undefined;
    burst.lines += 1;
    // A line that wraps cannot be redrawn.
    const line = fitLine(message, amount, (output.columns || 80) - 1);
    output.write(output.isTTY === true ? `${eraseLine}${line}` : `${message}\n`);
  };
  return {
    show,
    showIfLasting(message, stoodMs, amount) {
      if (isWorthShowing(stoodMs) || amount !== undefined || performance.now() - shownMs >= quietLogMs)
        show(message, amount);
    },
    clear,
    [Symbol.dispose]: clear,
  };
}

/** For frequent progress updates: a log gets an occasional line, not one for each percent. */
export function openQuietProgress(): Omit<ProgressLine, 'clear' | 'showIfLasting'> {
  const line = openProgressLine();
  const startMs = performance.now();
  let shownMs = -Infinity;
  return {
    show(message, amount) {
      const nowMs = performance.now();
      if (!isWorthShowing(nowMs - startMs) || (!process.stderr.isTTY && nowMs - shownMs < quietLogMs)) return;
      shownMs = nowMs;
      line.show(message, amount);
    },
    [Symbol.dispose]: () => line.clear(),
  };
}

/** A terminal shows every message, because the line is erased again. A log gets only those that have lasted a while. */
export function isWorthShowing(stoodMs: number): boolean {
  return process.stderr.isTTY || stoodMs >= quietMs;
}

/** The figures of a copy are at the end of its message, and matter more than the bar. */
function fitLine(message: string, amount: ProgressAmount | undefined, width: number): string {
  if (amount === undefined) return message.slice(0, width);
  const line = `${drawBar(amount)}${message}`;
  if (line.length <= width) return line;
  return message.length <= width ? message : `…${message.slice(1 - width)}`;
}

function drawBar({ done, total = 0 }: ProgressAmount): string {
  if (total <= 0) return '';
  const share = Math.min(1, Math.max(0, done / total));
  return `[${'#'.repeat(Math.floor(share * barWidth)).padEnd(barWidth)}] `;
}
