/** A file of the target that may differ from the source's. */
export interface PossiblyChangedFile {
  /** Percent-encoded. */
  readonly path: string;
  /** The ranges that are known to be equal, in ascending order. */
  readonly equal: readonly (readonly [start: number, end: number])[];
}

/** Reads the lines of `muster-pieces compare`. One that begins with a tab needs no comparison. */
export async function* listPossiblyChangedFiles(
  lines: AsyncIterable<string>,
): AsyncGenerator<PossiblyChangedFile> {
  for await (const { path, parts } of groupByPath(lines)) {
    if (parts.every(({ isEqual }) => isEqual)) continue;
    const equal = parts.filter(({ start, end, isEqual }) => isEqual && end > start);
    yield { path, equal: equal.toSorted((a, b) => a.start - b.start).map(({ start, end }) => [start, end]) };
  }
}

interface File {
  readonly path: string;
  readonly parts: { readonly start: number; readonly end: number; readonly isEqual: boolean }[];
}

async function* groupByPath(lines: AsyncIterable<string>): AsyncGenerator<File> {
  let file: File | undefined;
  for await (const line of lines) {
    const [path = '', offset, length] = line.trimStart().split(':', 3);
    if (file?.path !== path) {
      if (file !== undefined) yield file;
      file = { path, parts: [] };
    }
    file.parts.push({
      start: Number(offset),
      end: Number(offset) + Number(length),
      isEqual: line.startsWith('\t'),
    });
  }
  if (file !== undefined) yield file;
}
