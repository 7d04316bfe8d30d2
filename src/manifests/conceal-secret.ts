// More people may read the status of a GitRepository or a Member, a plan or an Event, than Secrets.
import type { Diagnostic } from '../documents/document-error.ts';

/** For a text that cannot be parsed, and so has no kinds yet. */
export function mayHoldSecret(text: string): boolean {
  return /\bSecret(List)?\b|\bstringData\b/.test(text);
}

/** Keeps only the place, because a problem may quote a value, or a part of one that was taken for a key, a tag or an alias. */
export function concealProblem<T extends Diagnostic>(diagnostic: T): T {
  const advice = 'the cause may quote a Secret, so run "muster plan -f FILE" on your copy to see it';
  return { ...diagnostic, problem: `this is not valid; ${advice}` };
}
