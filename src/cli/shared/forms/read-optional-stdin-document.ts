import { once } from 'node:events';
import {
  closeSync,
  constants,
  createReadStream,
  fstatSync,
  openSync,
  readFileSync,
  statSync,
  writeSync,
  type Stats,
} from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { asObject, asText, parseJson } from '../../../base/json-object.ts';
import { decodeLeniently, decodeText } from '../../../documents/decode-text.ts';
import { DocumentError } from '../../../documents/document-error.ts';
import { isNull, type YamlNode } from '../../../documents/node.ts';
import { parseDocument } from '../../../documents/parse-yaml.ts';
import { readBytes, standardInput } from '../../../documents/read-text.ts';

/** How long to wait for the first byte of a pipe that was set up for this command. */
const ownPipeMs = 5_000;
/** The same wait for a socket or an inherited pipe, which usually stays open and silent. */
const otherStreamMs = 500;
const wholeInputMs = 30_000;
const pipeBytes = 65_536;

/**
 * Returns the document on standard input of a command that also works without one. Unlike `lxc`, it does not wait forever on a
 * silent pipe, and it leaves the input of a surrounding script or `while read` loop alone.
 */
export async function readOptionalStdinDocument(kind: string): Promise<YamlNode | undefined> {
  const input = fstatSync(0);
  if (input.isCharacterDevice() || (input.isFile() && isPartlyRead())) return undefined;
  const isInherited = isOfParent(input);
  const bytes = input.isFile()
    ? await readFile()
    : await readStream(input.isFIFO() && !isInherited ? ownPipeMs : otherStreamMs);
  const mismatch = isInherited ? findMismatch(decodeLeniently(bytes).text, kind) : undefined;
  if (mismatch !== undefined && (input.isFile() || putBack(input, bytes))) {
    console.error(`note: standard input is ${mismatch}, and was left to the calling script`);
    return undefined;
  }
  const node = parseDocument(decodeText(bytes, standardInput), standardInput);
  if (node.kind === 'mapping') return node;
  if (isNull(node)) return undefined;
  throw new DocumentError(
    node,
    'expected a map of settings; if the input is not for this command, add </dev/null',
  );
}

function isPartlyRead(): boolean {
  try {
    return !/^pos:\s*0$/m.test(readFileSync('/proc/self/fdinfo/0', 'utf8'));
  } catch {
    return false;
  }
}

function isOfParent({ dev, ino }: Stats): boolean {
  try {
    const theirs = statSync(`/proc/${process.ppid}/fd/0`);
    return theirs.dev === dev && theirs.ino === ino;
  } catch {
    return false;
  }
}

/** Reads by position, so the offset that is shared with the caller does not move. */
function readFile(): Promise<Buffer> {
  return readBytes(createReadStream('', { fd: 0, start: 0, autoClose: false }), standardInput);
}

async function readStream(firstByteMs: number): Promise<Buffer> {
  const { stdin } = process;
  const hasBegun = await once(stdin, 'readable', { signal: AbortSignal.timeout(firstByteMs) }).catch(
    () => undefined,
  );
  if (hasBegun === undefined) {
    stdin.destroy();
    console.error(
      `note: nothing arrived on standard input in ${firstByteMs / 1_000} s; continuing without it`,
    );
    return Buffer.alloc(0);
  }
  const bytes = await Promise.race([
    readBytes(stdin, standardInput),
    sleep(wholeInputMs, undefined, { ref: false }),
  ]);
  if (bytes !== undefined) return bytes;
  stdin.destroy();
  throw new DocumentError(
    { file: standardInput },
    `it did not end within ${wholeInputMs / 1_000} s; if the input is not for this command, add </dev/null`,
  );
}

/** Returns why the input must be meant for another command, such as a later `kubectl create -f -`. */
function findMismatch(text: string, kind: string): string | undefined {
  if (!looksLikeMap(text)) return 'not a YAML map';
  const found = asText(asObject(parseJson(text))['kind']) || /^kind: *["']?(\w+)/m.exec(text)?.[1];
  return [undefined, kind, 'List', `${kind}List`].includes(found) ? undefined : `of the kind ${found ?? ''}`;
}

/** Whether any line begins as a map does. Input with only blank lines and comments counts as an empty map. */
function looksLikeMap(text: string): boolean {
  const lines = text.match(/^[ \t]*[^\s#].*/gm) ?? [];
  return (
    lines.length === 0 || lines.some((line) => /^\s*(\{\s*["'\w]|["']?[\w.-]+["']?\s*:(\s|$))/.test(line))
  );
}

/**
 * Writes consumed input back into the pipe, because a pipe cannot be peeked at. The pipe's writers have exited and it is
 * empty, so input that fits keeps its order.
 */
function putBack(input: Stats, bytes: Buffer): boolean {
  if (!input.isFIFO() || bytes.length > pipeBytes) return false;
  try {
    const end = openSync('/proc/self/fd/0', constants.O_WRONLY | constants.O_NONBLOCK);
    const written = writeSync(end, bytes);
    closeSync(end);
    return written === bytes.length;
  } catch {
    return false;
  }
}
