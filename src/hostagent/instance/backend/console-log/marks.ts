/** States that the first `sizeBytes` of a console log were written by `atMs`. */
export interface LogTimeMark {
  readonly sizeBytes: number;
  readonly atMs: number;
  /** The checksum of the bytes just before `sizeBytes`. It reveals a log that was truncated and has grown again. */
  readonly checksum: number;
}

export const maxMarks = 4096;

export function formatMarks(marks: readonly LogTimeMark[]): string {
  return marks.map(({ sizeBytes, atMs, checksum }) => `${sizeBytes} ${atMs} ${checksum};\n`).join('');
}

/** Skips damaged records, as after a crash. Their lines get the time of the next mark. */
export function parseMarks(text: string): LogTimeMark[] {
  const marks: LogTimeMark[] = [];
  for (const [, size, at, checksum] of text.matchAll(/^(\d{1,15}) (\d{1,13}) (\d{1,10});$/gm)) {
    if (Number(size) > (marks.at(-1)?.sizeBytes ?? 0))
      marks.push({ sizeBytes: Number(size), atMs: Number(at), checksum: Number(checksum) });
  }
  return marks;
}

/** Drops a quarter of the marks: those closest in time to their successors, and never two neighbors. */
export function downsampleTimeMarks(marks: readonly LogTimeMark[]): LogTimeMark[] {
  const candidates = marks.flatMap((mark, index) => {
    const next = marks[index + 1];
    return index % 2 === 0 && next !== undefined ? [{ mark, gapMs: next.atMs - mark.atMs }] : [];
  });
  const closest = candidates.toSorted((a, b) => a.gapMs - b.gapMs).slice(0, marks.length / 4);
  const dropped = new Set(closest.map(({ mark }) => mark));
  return marks.filter((mark) => !dropped.has(mark));
}
