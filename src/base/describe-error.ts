/** One line for people: the message and its causes, without stacks. */
export function describeError(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  if (error.cause === undefined) return error.message;
  const cause = describeError(error.cause);
  // Some libraries wrap an error in its own words.
  return cause === error.message ? cause : `${error.message}: ${cause}`;
}

/** For what is a mistake of ours: where it happened says more than its message. */
export function describeStack(error: unknown): string {
  return error instanceof Error && error.stack !== undefined ? error.stack : describeError(error);
}
