/** The body is not acceptable JSON or YAML. The API responds with 400 and this message. */
export class DecodeError extends Error {
  override readonly name = 'DecodeError';
}

/** Far deeper than any real object, but shallow enough that recursive code cannot overflow the stack. */
export const maxDepth = 1000;
