// Work that many objects share must survive a value of one object that the code cannot handle.
import { describeError } from './describe-error.ts';

export interface ConfinedError {
  /** What the error stays with, such as `Instance blue/web`. */
  readonly subject: string;
  readonly error: unknown;
}

/** An object, or a text that names the subject. */
type Subject =
  | string
  | {
      readonly kind?: string;
      readonly metadata: { readonly name: string; readonly namespace?: string | undefined };
    };

// Shared by the process, because the callers are pure functions that have no logger.
const listeners = new Set<(confined: ConfinedError) => void>();

/** Returns a function that unsubscribes. */
export function onConfinedError(listener: (confined: ConfinedError) => void): () => void {
  listeners.add(listener);
  return () => listeners.delete(listener);
}

/**
 * Returns the result of `run`. If that throws, reports the error and returns the result of `recover`, which gets its message.
 * Recover on the safe side: never with a value that makes an object look unused or gone, or that admits traffic.
 */
export function confineError<T>(subject: Subject, run: () => T): T | undefined;
export function confineError<T>(subject: Subject, run: () => T, recover: (problem: string) => T): T;
export function confineError<T>(
  subject: Subject,
  run: () => T,
  recover?: (problem: string) => T,
): T | undefined {
  try {
    return run();
  } catch (error) {
    for (const listener of listeners) listener({ subject: describeSubject(subject), error });
    return recover?.(describeError(error));
  }
}

/** Like `map`, but leaves out the objects for which `convert` throws. */
export function mapConfined<T extends Subject, R>(objects: readonly T[], convert: (object: T) => R): R[] {
  return objects.flatMap((object) => confineError(object, () => [convert(object)]) ?? []);
}

function describeSubject(subject: Subject): string {
  if (typeof subject === 'string') return subject;
  const {
    kind = 'object',
    metadata: { name, namespace },
  } = subject;
  return namespace === undefined ? `${kind} ${name}` : `${kind} ${namespace}/${name}`;
}
