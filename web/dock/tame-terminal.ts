import type { Terminal } from '@xterm/xterm';

// Repeat a character, go by tabs, insert, delete or scroll lines: xterm.js counts these off one by one, up to two billion.
const countedFinals = ['b', 'I', 'Z', 'L', 'M', 'S', 'T'];
const mostCount = 1_000;
const mostRepeatedLength = 16;
// xterm.js lets the page go on only between two writes.
const pieceBytes = 256;

/** Drops what no program means, and what would stall the page: at each reload again, for the last output comes again. */
export function tameTerminal(terminal: Terminal): void {
  for (const final of countedFinals)
    terminal.parser.registerCsiHandler(
      { final },
      ([count]) => Number(count) > mostCount || (final === 'b' && isAtLongCharacter(terminal)),
    );
}

/** Any number of accents can be piled on one letter. */
function isAtLongCharacter({ buffer: { active } }: Terminal): boolean {
  const line = active.getLine(active.baseY + active.cursorY);
  return [0, 1, 2].some(
    (back) => (line?.getCell(active.cursorX - back)?.getChars().length ?? 0) > mostRepeatedLength,
  );
}

export function writeInPieces(terminal: Terminal, bytes: Uint8Array, onDone: () => void): void {
  for (let at = 0; at < bytes.length; at += pieceBytes)
    terminal.write(bytes.subarray(at, at + pieceBytes), at + pieceBytes < bytes.length ? undefined : onDone);
}
