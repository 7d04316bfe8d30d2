import type { Terminal } from '@xterm/xterm';

// CSI sequences that repeat a character, move by tabs, or insert, delete or scroll lines. xterm.js loops over their count, up
// to two billion.
const countedFinals = ['b', 'I', 'Z', 'L', 'M', 'S', 'T'];
const maxCount = 1_000;
const maxRepeatedLength = 16;
// Output is written in small pieces, because xterm.js yields to the page only between writes.
const pieceBytes = 256;

/** Drops sequences that no real program sends and that would freeze the page, even after a reload, which replays the output. */
export function filterTerminalSequences(terminal: Terminal): void {
  for (const final of countedFinals)
    terminal.parser.registerCsiHandler(
      { final },
      ([count]) => Number(count) > maxCount || (final === 'b' && isAtLongCharacter(terminal)),
    );
}

/** Any number of combining characters can be stacked on one letter. */
function isAtLongCharacter({ buffer: { active } }: Terminal): boolean {
  const line = active.getLine(active.baseY + active.cursorY);
  return [0, 1, 2].some(
    (back) => (line?.getCell(active.cursorX - back)?.getChars().length ?? 0) > maxRepeatedLength,
  );
}

export function writeInPieces(terminal: Terminal, bytes: Uint8Array, onDone: () => void): void {
  for (let at = 0; at < bytes.length; at += pieceBytes)
    terminal.write(bytes.subarray(at, at + pieceBytes), at + pieceBytes < bytes.length ? undefined : onDone);
}
