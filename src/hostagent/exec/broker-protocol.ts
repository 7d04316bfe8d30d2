import { constants } from 'node:os';
import { getSystemErrorMap } from 'node:util';
import { type Command, type CommandInput, hasStallTimeout } from './command.ts';

/** The request of `native/muster-exec/muster-exec.c`, sent as length-prefixed, little-endian frames. */
export interface RunRequest {
  readonly id: number;
  readonly command: Command & Required<Pick<Command, 'outputLimitBytes' | 'timeoutMs'>>;
}

export interface BrokerResponse {
  readonly id: number;
  readonly ending: CommandExit;
  /** The process was killed but hangs in the kernel. A second response, `gone`, follows when it exits. */
  readonly isStuck: boolean;
  readonly stdout: string;
  readonly stderrTail: string;
}

export type CommandExit =
  | { readonly kind: 'exited'; readonly exitCode: number }
  | { readonly kind: 'signalled'; readonly signal: string }
  | { readonly kind: 'timedOut' }
  | { readonly kind: 'tooMuchOutput' }
  | { readonly kind: 'killed' }
  | { readonly kind: 'gone' }
  | { readonly kind: 'notStarted'; readonly code: string; readonly message: string }
  | { readonly kind: 'noInput'; readonly message: string };

const lengthBytes = 4;
const runHeaderBytes = 18;
const noTimeout = 0xffff_ffff;
const answerHeaderBytes = 13;
const inputKinds = { none: 0, text: 1, file: 2 } as const;

export function encodeRun({ id, command }: RunRequest): Buffer {
  const { program, args, input, timeoutMs, outputLimitBytes, isSession } = command;
  const words = [program, ...args];
  // Arguments are sent NUL-terminated, so a NUL within one would start another argument.
  if (words.some((word) => word.includes('\0'))) throw new Error(`an argument of ${program} contains a NUL`);
  const fed = inputBytes(input);
  const header = Buffer.alloc(lengthBytes + runHeaderBytes);
  const tail = Buffer.from(words.map((word) => `${word}\0`).join(''));
  header.writeUInt32LE(runHeaderBytes + fed.length + tail.length, 0);
  header.write(isSession === true ? 's' : hasStallTimeout(command) ? 'w' : 'r', 4, 'latin1');
  header.writeUInt32LE(id, 5);
  header.writeUInt32LE(Math.min(timeoutMs, noTimeout), 9);
  header.writeUInt32LE(outputLimitBytes, 13);
  header.writeUInt8(inputKinds[input?.kind ?? 'none'], 17);
  header.writeUInt32LE(fed.length, 18);
  return Buffer.concat([header, fed, tail]);
}

function inputBytes(input: CommandInput | undefined): Buffer {
  if (input === undefined) return Buffer.alloc(0);
  return Buffer.from(input.kind === 'text' ? input.text : input.path);
}

export function encodeKill(id: number): Buffer {
  const frame = Buffer.alloc(9);
  frame.writeUInt32LE(5, 0);
  frame.write('k', 4, 'latin1');
  frame.writeUInt32LE(id, 5);
  return frame;
}

/** Splits a byte stream into responses, and buffers an incomplete one until the next chunk. */
export function createResponseReader(onAnswer: (answer: BrokerResponse) => void): (chunk: Buffer) => void {
  let chunks: Buffer[] = [];
  let bytes = 0;
  let wanted = lengthBytes;
  return (chunk) => {
    chunks.push(chunk);
    bytes += chunk.length;
    // Chunks are joined only when a frame is complete, because a large output arrives in many pieces.
    if (bytes < wanted) return;
    let rest = Buffer.concat(chunks);
    for (wanted = frameLength(rest); rest.length >= wanted; wanted = frameLength(rest)) {
      onAnswer(decodeAnswer(rest.subarray(lengthBytes, wanted)));
      rest = rest.subarray(wanted);
    }
    chunks = [rest];
    bytes = rest.length;
  };
}

function frameLength(bytes: Buffer): number {
  return lengthBytes + (bytes.length < lengthBytes ? 0 : bytes.readUInt32LE(0));
}

const forcedEndings: ReadonlySet<CommandExit['kind']> = new Set(['killed', 'timedOut', 'tooMuchOutput']);

function decodeAnswer(frame: Buffer): BrokerResponse {
  const stderrStart = answerHeaderBytes + frame.readUInt32LE(9);
  const value = frame.readInt32LE(5);
  const ending = decodeEnding(frame.readUInt8(4), value);
  return {
    id: frame.readUInt32LE(0),
    ending,
    isStuck: value === 1 && forcedEndings.has(ending.kind),
    stdout: frame.toString('utf8', answerHeaderBytes, stderrStart),
    stderrTail: frame.toString('utf8', stderrStart),
  };
}

function decodeEnding(ending: number, value: number): CommandExit {
  switch (ending) {
    case 0:
      return { kind: 'exited', exitCode: value };
    case 1:
      return { kind: 'signalled', signal: nameOfSignal(value) };
    case 2:
      return { kind: 'timedOut' };
    case 3:
      return { kind: 'tooMuchOutput' };
    case 4:
      return { kind: 'killed' };
    case 5: {
      const [code, message] = describeErrno(value);
      return { kind: 'notStarted', code, message };
    }
    case 6:
      return { kind: 'noInput', message: describeErrno(value)[1] };
    case 7:
      return { kind: 'gone' };
    default:
      throw new Error(`the command broker reported the unknown result ${ending}`);
  }
}

function nameOfSignal(number: number): string {
  const known = Object.entries(constants.signals).find(([, value]) => value === number);
  return known?.[0] ?? `signal ${number}`;
}

function describeErrno(errno: number): readonly [code: string, message: string] {
  return getSystemErrorMap().get(-errno) ?? ['UNKNOWN', `error ${errno}`];
}
