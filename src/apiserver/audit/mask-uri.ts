// One-time secrets of LXD's API, and of single sign-on.
const secretParameters = new Set(['code', 'secret', 'state']);

/** Returns a request's path and query without the values that may be secret. Of an exec's variables, it keeps the names. */
export function maskUri(uri: string): string {
  return uri.replace(/(?<=\?).*/, (query) => query.split('&').map(maskParameter).join('&'));
}

function maskParameter(parameter: string): string {
  // Parsed as the server does, because a client may percent-encode any character.
  const [[name, value] = ['', '']] = new URLSearchParams(parameter);
  if (name === 'env') return `env=${encodeURIComponent(value.replace(/=[^]*/, ''))}`;
  return secretParameters.has(name) ? `${name}=` : parameter;
}
