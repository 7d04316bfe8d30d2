import { randomUUID } from 'node:crypto';

/** Returns a function that gives each `follow` request of this process a new ID: a random prefix and a counter. */
export function createSessionIds(): () => string {
  const run = randomUUID();
  let count = 0;
  return () => `${run} ${(count += 1)}`;
}

/** Whether one process made both IDs, and `session` first. The IDs of 0.3.0 have no counter, and so no order. */
export function isEarlierSession(session: string, other: string | undefined): boolean {
  const [run, count] = session.split(' ');
  const [otherRun, otherCount] = other?.split(' ') ?? [];
  return run === otherRun && Number(count) < Number(otherCount);
}
