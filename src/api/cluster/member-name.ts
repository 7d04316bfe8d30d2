const pattern = /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/;

/** Why a member cannot have this name; undefined when it can. */
export function findNameProblem(name: string): string | undefined {
  if (name === 'none') return 'a member cannot be called "none"';
  if (pattern.test(name)) return undefined;
  return `"${name}" is not a valid member name: use up to 63 lower-case letters, digits and dashes, no dash at either end`;
}
