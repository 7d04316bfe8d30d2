import { EVENT_ID, getScalarValue, SCALAR_STYLE, type Event } from 'js-yaml';
import { sanitizeAndTruncateLine } from '../base/sanitize-line.ts';
import { DocumentError, type SourceLocation } from './document-error.ts';
import { maxDepth, type ExpansionBudget } from './limits.ts';
import type { Entry, YamlNode } from './node.ts';
import { nestingTooDeepMessage, type EventStream } from './read-yaml-events.ts';

type ValueEvent = Extract<Event, { readonly tagStart: number }>;

/** An anchor's node with its size and height, so that an alias can be charged without walking the tree again. */
interface Anchor {
  readonly node: YamlNode;
  readonly chars: number;
  readonly height: number;
}

interface Builder extends EventStream {
  readonly file: string;
  readonly budget: ExpansionBudget;
  /** `undefined` marks an anchor whose value is still being read. */
  readonly anchors: Map<string, Anchor | undefined>;
  readonly lineBreaks: RegExp;
  nextBreak: number;
  line: number;
  index: number;
  /** The deepest level reached since the innermost open anchor began. */
  deepest: number;
}

// What each node counts against the alias expansion limit. It approximates memory use, which for `{}` far exceeds its text.
const cost = { collection: 16, scalar: 4 };
const typeTags: ReadonlySet<string> = new Set(['!!bool', '!!float', '!!int', '!!merge', '!!null']);

/** Returns one node for each document. js-yaml's own constructor keeps neither lines nor the text of scalars. */
export function buildNodes(stream: EventStream, file: string, budget: ExpansionBudget): YamlNode[] {
  const start = { nextBreak: -1, line: 0, index: 0, deepest: 0 };
  const builder: Builder = { ...stream, ...start, file, budget, anchors: new Map(), lineBreaks: /\r\n?|\n/g };
  const documents: YamlNode[] = [];
  while (builder.index < stream.events.length) {
    builder.index += 1;
    builder.anchors.clear();
    documents.push(...readChildren(builder, 0));
  }
  return documents;
}

/** Reads values up to the end of the open document or collection. */
function readChildren(builder: Builder, depth: number): YamlNode[] {
  const children: YamlNode[] = [];
  for (;;) {
    const event = builder.events[builder.index++];
    if (event === undefined || event.type === EVENT_ID.POP || event.type === EVENT_ID.DOCUMENT)
      return children;
    const anchor =
      event.anchorStart < 0 ? undefined : builder.source.slice(event.anchorStart, event.anchorEnd);
    if (event.type === EVENT_ID.ALIAS)
      children.push(readAlias(builder, anchor ?? '', event.anchorStart, depth));
    else if (anchor === undefined) children.push(readValue(builder, event, depth));
    else children.push(readAnchored(builder, event, anchor, depth));
  }
}

function readAlias(builder: Builder, name: string, offset: number, depth: number): YamlNode {
  const place = placeAt(builder, offset);
  const anchor = builder.anchors.get(name);
  if (anchor === undefined) {
    const cause = builder.anchors.has(name) ? 'is inside its own anchor' : 'has no anchor before it';
    throw new DocumentError(place, `the alias *${sanitizeAndTruncateLine(name, 80)} ${cause}`);
  }
  charge(builder, place, anchor.chars, depth + anchor.height);
  return anchor.node;
}

function readAnchored(builder: Builder, event: ValueEvent, name: string, depth: number): YamlNode {
  const charsBefore = builder.budget.chars;
  const deepestBefore = builder.deepest;
  builder.anchors.set(name, undefined);
  builder.deepest = depth;
  const node = readValue(builder, event, depth);
  builder.anchors.set(name, {
    node,
    chars: charsBefore - builder.budget.chars,
    height: builder.deepest - depth,
  });
  builder.deepest = Math.max(builder.deepest, deepestBefore);
  return node;
}

function readValue(builder: Builder, event: ValueEvent, depth: number): YamlNode {
  const { file, line } = placeAt(builder, event.type === EVENT_ID.SCALAR ? event.valueStart : event.start);
  const tag = event.tagStart < 0 ? '' : builder.source.slice(event.tagStart, event.tagEnd);
  const usualTag = { [EVENT_ID.SCALAR]: '!!str', [EVENT_ID.SEQUENCE]: '!!seq', [EVENT_ID.MAPPING]: '!!map' };
  if (
    !['', '!', usualTag[event.type]].includes(tag) &&
    !(event.type === EVENT_ID.SCALAR && typeTags.has(tag))
  )
    throw new DocumentError(
      { file, line },
      `the YAML tag ${sanitizeAndTruncateLine(tag, 80)} is not supported here`,
    );
  if (event.type === EVENT_ID.SCALAR) {
    const text = getScalarValue(builder.source, event);
    charge(builder, { file, line }, cost.scalar + text.length, depth);
    const isPlain = tag === '' ? event.style === SCALAR_STYLE.PLAIN : typeTags.has(tag);
    return { kind: 'scalar', text, isPlain, file, line };
  }
  charge(builder, { file, line }, cost.collection, depth);
  const children = readChildren(builder, depth + 1);
  if (event.type === EVENT_ID.SEQUENCE) return { kind: 'sequence', items: children, file, line };
  return { kind: 'mapping', entries: pairUp(builder, children), file, line };
}

/** A mapping's own keys override merged ones regardless of their position, and earlier merges override later ones. */
function pairUp(builder: Builder, children: readonly YamlNode[]): Map<string, Entry> {
  const entries = new Map<string, Entry>();
  const ownLines = new Map<string, number>();
  for (let index = 0; index < children.length; index += 2) {
    const key = children[index];
    const value = children[index + 1];
    if (key === undefined || value === undefined) break;
    if (key.kind !== 'scalar')
      throw new DocumentError(key, 'a key must be text; quote a value that begins with "{" or "["');
    if (key.isPlain && key.text === '<<') {
      merge(builder, entries, { key, value });
      continue;
    }
    const first = ownLines.get(key.text);
    if (first !== undefined)
      throw new DocumentError(
        key,
        `duplicate key "${sanitizeAndTruncateLine(key.text, 80)}"; it is also on line ${first}`,
      );
    ownLines.set(key.text, key.line);
    entries.set(key.text, { key, value });
  }
  return entries;
}

function merge(builder: Builder, entries: Map<string, Entry>, { key, value }: Entry): void {
  for (const source of value.kind === 'sequence' ? value.items : [value]) {
    if (source.kind !== 'mapping') throw new DocumentError(key, '"<<" can merge only maps');
    charge(builder, key, cost.scalar * source.entries.size, 0);
    for (const [name, entry] of source.entries) if (!entries.has(name)) entries.set(name, entry);
  }
}

function charge(builder: Builder, place: SourceLocation, chars: number, depth: number): void {
  builder.budget.chars -= chars;
  builder.deepest = Math.max(builder.deepest, depth);
  if (depth > maxDepth) throw new DocumentError(place, nestingTooDeepMessage);
  if (builder.budget.chars < 0)
    throw new DocumentError(place, 'it grows too large through its aliases, or has too many values');
}

/** Offsets only increase. An empty value has none, and gets the line of its key. */
function placeAt(builder: Builder, offset: number): Required<SourceLocation> {
  while (builder.nextBreak < Math.max(offset, 0)) {
    builder.line += 1;
    builder.nextBreak = builder.lineBreaks.exec(builder.source)?.index ?? Infinity;
  }
  return { file: builder.file, line: builder.line };
}
