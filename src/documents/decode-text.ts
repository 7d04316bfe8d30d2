import { isUtf8 } from 'node:buffer';
import { DocumentError, type Diagnostic } from './document-error.ts';

export interface DecodedText {
  /** Without a byte order mark. Bytes that could not be decoded are U+FFFD. */
  readonly text: string;
  /** Set if the text is damaged. */
  readonly encodingProblem?: Omit<Diagnostic, 'file'>;
}

const remedy = 'save the file as UTF-8';
const signatures = [
  [/^(0000feff|fffe0000|000000(?!00)|(?!00)..000000)/, 'utf-32'],
  [/^(feff|00(?!00)..)/, 'utf-16be'],
  [/^(fffe|(?!00)..00)/, 'utf-16le'],
] as const;

/** Decodes UTF-8 or UTF-16, with or without a byte order mark. Throws for any other encoding. */
export function decodeText(bytes: Uint8Array, file: string): string {
  const { text, encodingProblem } = decodeLeniently(bytes);
  if (encodingProblem === undefined) return text;
  throw new DocumentError({ ...encodingProblem, file }, encodingProblem.problem);
}

export function decodeLeniently(bytes: Uint8Array): DecodedText {
  const encoding = detectEncoding(bytes);
  if (encoding === 'utf-32')
    return { text: '', encodingProblem: { problem: `the text is UTF-32; ${remedy}` } };
  const text = new TextDecoder(encoding).decode(bytes);
  if (text.includes('\0')) {
    const problem = `it contains NUL bytes, so it is binary data or text in mixed encodings; ${remedy}`;
    return { text, encodingProblem: { line: lineAt(text, text.indexOf('\0')), problem } };
  }
  if (encoding === 'utf-8' ? isUtf8(bytes) : isUtf16(bytes, encoding)) return { text };
  const cause =
    encoding === 'utf-8' ? 'is not UTF-8 (probably Latin-1 or Windows-1252)' : 'is damaged UTF-16';
  const line = lineAt(text, text.indexOf('\ufffd'));
  return { text, encodingProblem: { line, problem: `the text ${cause}; ${remedy}` } };
}

/** Uses the byte order mark, or the zero bytes of an ASCII first character (section 5.2 of the YAML specification). */
function detectEncoding(bytes: Uint8Array): string {
  const start = Buffer.from(bytes.subarray(0, 4)).toString('hex');
  return signatures.find(([pattern]) => pattern.test(start))?.[1] ?? 'utf-8';
}

function isUtf16(bytes: Uint8Array, encoding: string): boolean {
  try {
    new TextDecoder(encoding, { fatal: true }).decode(bytes);
    return true;
  } catch {
    return false;
  }
}

function lineAt(text: string, offset: number): number {
  return text.slice(0, offset).split(/\r\n?|\n/).length;
}
