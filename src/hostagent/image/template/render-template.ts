import {
  isTruthy,
  parseExpression,
  TemplateError,
  toText,
  type TemplateValue,
  type Variables,
} from './parse-expression.ts';

/** `kind` is empty for plain text, `{{` for a value, or the first word of a tag. */
interface Piece {
  readonly kind: string;
  readonly content: string;
}

type Render = (variables: Variables) => string;

interface Reading {
  /** In reverse order, so that `pop` returns the next piece. */
  readonly pieces: Piece[];
  readonly charge: (value: TemplateValue) => TemplateValue;
}

// Limits rendering to a few milliseconds, because it runs in musterd and any user who can write an Image chooses
// the template.
const maxCharacters = 2_000_000;
const charactersPerStep = 50;
const deepest = 32;
const closings: Readonly<Record<string, string>> = { '{{': '}}', '{%': '%}', '{#': '#}' };

/** Renders a template in the subset of Pongo2 that images use: values, `if`, `for` and comments. Throws a TemplateError. */
export function renderTemplate(text: string, variables: Variables): string {
  let spent = 0;
  const charge = (value: TemplateValue): TemplateValue => {
    spent += charactersPerStep + toText(value).length;
    if (spent > maxCharacters) throw new TemplateError('filling it in takes too many steps');
    return value;
  };
  return parseBlock({ pieces: split(text).toReversed(), charge }, [], 0).render(variables);
}

function split(text: string): readonly Piece[] {
  const pieces: Piece[] = [];
  const opening = /(\{[{%#])(-?)/g;
  for (let trimsStart = false; ;) {
    const from = opening.lastIndex;
    const found = opening.exec(text);
    const [, mark = '', dash] = found ?? [];
    const plain = text.slice(from, found?.index);
    const kept = trimsStart ? plain.trimStart() : plain;
    pieces.push({ kind: '', content: dash === '-' ? kept.trimEnd() : kept });
    if (found === null) return pieces;
    const end = text.indexOf(closings[mark] ?? '', opening.lastIndex);
    if (end < 0) throw new TemplateError(`a ${mark} is never closed`);
    trimsStart = text[end - 1] === '-';
    const inner = text.slice(opening.lastIndex, end - Number(trimsStart)).trim();
    opening.lastIndex = end + 2;
    if (mark !== '{#') pieces.push(toPiece(mark, inner));
  }
}

function toPiece(mark: string, inner: string): Piece {
  if (mark === '{{') return { kind: mark, content: inner };
  const [word = mark] = /^\w{1,32}/.exec(inner) ?? [];
  return { kind: word, content: inner.slice(word.length).trim() };
}

/** Parses up to one of the tags in `ends`, or to the end of the text if `ends` is empty. */
function parseBlock(
  reading: Reading,
  ends: readonly string[],
  depth: number,
): { readonly render: Render; readonly end: Piece | undefined } {
  if (depth > deepest) throw new TemplateError(`its tags are nested more than ${deepest} deep`);
  const parts: Render[] = [];
  let piece = reading.pieces.pop();
  for (; piece !== undefined && !ends.includes(piece.kind); piece = reading.pieces.pop()) {
    parts.push(parsePiece(reading, piece, depth + 1));
  }
  if (piece === undefined && ends.length > 0) throw new TemplateError(`{% ${ends[0] ?? ''} %} is missing`);
  return { render: (variables) => parts.map((part) => part(variables)).join(''), end: piece };
}

function parsePiece(reading: Reading, { kind, content }: Piece, depth: number): Render {
  const { charge } = reading;
  if (kind === 'if') return parseIf(reading, content, depth);
  if (kind === 'for') return parseFor(reading, content, depth);
  if (kind !== '' && kind !== '{{')
    throw new TemplateError(`the tag {% ${kind} %} is not understood here; "if" and "for" are`);
  const value = kind === '' ? () => content : parseExpression(content, charge);
  return (variables) => toText(charge(value(variables)));
}

function parseIf(reading: Reading, source: string, depth: number): Render {
  const condition = parseExpression(source, reading.charge);
  const { render, end } = parseBlock(reading, ['endif', 'elif', 'else'], depth);
  let otherwise: Render = () => '';
  if (end?.kind === 'elif') otherwise = parseIf(reading, end.content, depth + 1);
  if (end?.kind === 'else') otherwise = parseBlock(reading, ['endif'], depth).render;
  return (variables) => (isTruthy(condition(variables)) ? render : otherwise)(variables);
}

function parseFor(reading: Reading, source: string, depth: number): Render {
  const [, keyName, valueName = '', over = ''] =
    /^(\w+)(?: ?, ?(\w+))? in (.+?)(?: sorted)?$/.exec(source) ?? [];
  if (keyName === undefined) throw new TemplateError('a loop is written as {% for key, value in map %}');
  const collection = parseExpression(over, reading.charge);
  const { render } = parseBlock(reading, ['endfor'], depth);
  return (variables) => {
    const map = collection(variables);
    if (typeof map !== 'object') return '';
    const inner = new Map(variables);
    return [...map.keys()]
      .toSorted()
      .map((key) => render(inner.set(keyName, key).set(valueName, map.get(key))))
      .join('');
  };
}
