import { UsageError } from '../../base/usage-error.ts';
import { readStandardInput, readTextFile, standardInput } from '../../documents/read-text.ts';

/** What a host needs to join without a token. */
export interface KeyCredential {
  readonly key: string;
  readonly name: string;
  /** `host:port` of any member. */
  readonly addressOfMember: string;
  readonly waitSeconds: number;
}

export const createKeyAdvice = 'create one with "openssl rand -hex 32"';

const shortestKey = 32;
const longestKey = 1_024;
const fewestDistinct = 8;
const longestSequence = 9;
// A key of random hex or base64 matches one of these less than once in a million.
const repetition = /(.{8}).*\1|(.)\2{9}/;
const words = /[a-z_.-]{24}|[A-Z_.-]{24}/;

/** Returns why the text cannot serve as a pre-shared key, without quoting it, or undefined. Completes "the key …". */
export function findKeyProblem(key: string): string | undefined {
  if (key.length < shortestKey) return `is weak: it has fewer than ${shortestKey} characters`;
  if (key.length > longestKey) return `has more than ${longestKey} characters`;
  // Everybody who can read the repository knows such a value.
  if (key.startsWith('ENC[')) return 'is still encrypted with SOPS';
  if (!/^[!-~]+$/.test(key)) return 'must be one line of ASCII characters without spaces';
  if (new Set(key).size < fewestDistinct)
    return `is weak: it has fewer than ${fewestDistinct} different characters`;
  if (repetition.test(key) || hasSequence(key)) return 'is weak: it has a repetition or a sequence';
  return words.test(key) ? 'is weak: it looks like words' : undefined;
}

/** Whether the key counts up or down, as in 0123456789. */
function hasSequence(key: string): boolean {
  const steps = Array.from({ length: key.length - 1 }, (_, at) => {
    const step = key.charCodeAt(at + 1) - key.charCodeAt(at);
    return Math.abs(step) === 1 ? String(step + 1) : ' ';
  }).join('');
  return ['0', '2'].some((step) => steps.includes(step.repeat(longestSequence)));
}

/** Reads a key from a file, or from standard input for "-". Throws a `UsageError` if it is unreadable or weak. */
export async function readKeyFile(file: string): Promise<string> {
  const isPiped = file === '-';
  const key = (await (isPiped ? readStandardInput() : readTextFile(file))).trim();
  const problem = findKeyProblem(key);
  if (problem === undefined) return key;
  throw new UsageError(`the key in ${isPiped ? standardInput : file} ${problem}; ${createKeyAdvice}`);
}
