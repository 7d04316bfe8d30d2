import fc from 'fast-check';

export type Value = Value[] | boolean | number | string | { [key: string]: Value };
/** Returns a whole number below `count`. */
export type Choose = (count: number) => number;

/** Choices that fast-check shrinks toward the plainest spelling. */
export const choices = fc.infiniteStream(fc.nat(), { noHistory: true }).map(
  (stream): Choose =>
    (count) =>
      (stream.next().value as number) % count,
);

/** Text that YAML would take for something else if the schema did not ask for text. */
export const awkwardText = fc.oneof(
  fc.constantFrom(
    '0123456789',
    '1.10',
    '123456789012345678',
    '010',
    '0x1F',
    '1e3',
    '1_000',
    '.5',
    '.inf',
    '-0',
    '+1',
  ),
  fc.constantFrom(
    'yes',
    'No',
    'on',
    'y',
    'True',
    'null',
    '~',
    '',
    '12:30',
    '2026-01-02',
    'a: b',
    '# no',
    ' x ',
    '<<',
  ),
  fc.constantFrom(
    'line\nline\n',
    'tab\there',
    'it\'s "so"',
    'Gr\u00f6\u00dfe',
    '\u0645\u06cc\u200c\u0631\u0648\u0645',
    '\u{1f44d}',
  ),
  fc.stringMatching(/^[a-z0-9 ._:/-]{1,12}$/),
);

/** Writes a value in one of the ways in which people and their editors write YAML. Its strings must be where text is expected. */
export function spellDocument(value: Value, choose: Choose): Buffer {
  const pick = <T>(...options: T[]): T => options[choose(options.length)] as T;
  const anchors = new Map<string, string>();

  function scalar(one: boolean | number | string, indent: string | undefined): string {
    if (typeof one === 'number') return String(one);
    if (typeof one === 'boolean')
      return one ? pick('true', 'yes', 'On', 'TRUE') : pick('false', 'no', 'Off', 'N');
    const ways = [JSON.stringify(one)];
    if (!/[\n\t]/.test(one)) ways.push(`'${one.replaceAll("'", "''")}'`);
    if (/^(?!null$|-$|\.\.\.|---)[\w.+-][\w.:/+-]*(?<!:)$/.test(one)) ways.push(one, one, `!!str ${one}`);
    if (indent !== undefined && /^(\w.*\n)+$/.test(one))
      ways.push(`|\n${one.trimEnd().replace(/^/gm, `${indent}  `)}`);
    return pick(...ways);
  }

  /** `indent` is undefined inside a flow collection. Block collections begin with a line break. */
  function spell(one: Value, indent: string | undefined): string {
    const identity = JSON.stringify(one);
    const known = anchors.get(identity);
    if (known !== undefined && pick(false, true)) return `*${known} `;
    const name = pick(false, false, true) ? `a${choose(1_000_000)}x${(count += 1)}` : undefined;
    const text = typeof one === 'object' ? collection(one, indent) : scalar(one, indent);
    if (name === undefined) return text;
    anchors.set(identity, name);
    return `&${name} ${text}`;
  }

  function collection(one: Value[] | Record<string, Value>, outer: string | undefined): string {
    const isFlow = outer === undefined || Object.keys(one).length === 0 || pick(false, false, true);
    const indent = isFlow ? undefined : outer + pick('  ', '    ', ' ');
    const parts = Array.isArray(one)
      ? one.map((item) => (isFlow ? '' : '- ') + spell(item, indent))
      : entries(one, indent);
    if (indent !== undefined)
      return parts.map((part) => `${pick('', '', '\n# note')}\n${indent}${part}`).join('');
    // Go's parsers take a closing bracket that is not indented.
    const body = parts.join(', ') + (outer === undefined ? '' : pick('', '', '\n'));
    return Array.isArray(one) ? `[${body}]` : `{${body}}`;
  }

  function entries(map: Record<string, Value>, indent: string | undefined): string[] {
    const all = Object.entries(map);
    const mergedCount = pick(0, 0, choose(all.length + 1));
    const own = all.slice(mergedCount);
    const merged = Object.fromEntries(all.slice(0, mergedCount));
    const overridden = own[0] !== undefined && pick(false, true) ? { [own[0][0]]: 'overridden' } : {};
    const parts = own.map(
      ([key, item]) =>
        () =>
          `${scalar(key, undefined)}: ${spell(item, indent)}`,
    );
    if (mergedCount > 0)
      parts.splice(choose(parts.length + 1), 0, () => `<<: ${spell({ ...merged, ...overridden }, indent)}`);
    return parts.map((part) => part());
  }

  let count = 0;
  const text = `${pick('', '---\n', '# a comment\n', '%YAML 1.1\n---\n')}${spell(value, '')}\n${pick('', '...\n', '---\n')}`;
  const lines = text.replaceAll('\n', pick('\n', '\r\n', '\r'));
  const marked = `\ufeff${lines}`;
  return pick(
    () => Buffer.from(lines),
    () => Buffer.from(marked),
    () => Buffer.from(marked, 'utf16le'),
    () => Buffer.from(marked, 'utf16le').swap16(),
    () => Buffer.from(lines, 'utf16le'),
  )();
}
