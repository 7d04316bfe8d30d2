/** The request whose response carried a Warning header. */
export interface WarnedRequest {
  readonly method: string;
  readonly path: string;
}

/** Returns the texts in the `Warning` headers of a response. */
export function parseWarnings(header: string | readonly string[] = ''): readonly string[] {
  const quoted = [header]
    .flat()
    .join(',')
    .matchAll(/299 \S+ "((?:[^"\\]|\\.)*)"/g);
  return Array.from(quoted, ([, text = '']) => text.replaceAll(/\\(.)/g, '$1'));
}

/** Whether the Warning says only that a deletion erases the deleted object, or that a restart restarts the instance. */
export function isRedundantWarning(text: string, { method, path }: WarnedRequest): boolean {
  if (text.endsWith(': restarted for the Operation')) return true;
  const [, kind, name] = /^(\w+) (\S+): the [a-z ]+ erased/.exec(text) ?? [];
  return method === 'DELETE' && kind !== undefined && path.endsWith(`/${kind.toLowerCase()}s/${name}`);
}
