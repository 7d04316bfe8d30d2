import { decodeSegments } from './request-info.ts';

/**
 * Rewrites the deprecated watch form, `/apis/GROUP/VERSION/watch/…`, which old client libraries still send, to the current
 * one. A malformed path is returned unchanged, and is rejected later.
 */
export function rewriteWatchPrefix(url: URL): URL {
  const match =
    /^(\/api\/[^/]+|\/apis\/[^/]+\/[^/]+)\/watch\/(namespaces\/[^/]+\/)?([^/]+)(\/[^/]+)?\/?$/u.exec(
      url.pathname,
    );
  if (match === null) return url;
  const segments = decodeSegments(url.pathname);
  if (segments === undefined) return url;
  const [, version = '', namespace = '', resource = '', last] = match;
  const rewritten = new URL(url);
  rewritten.pathname = `${version}/${namespace}${resource}`;
  rewritten.searchParams.set('watch', 'true');
  if (last !== undefined) {
    // Escape selector characters, so that the name stays one value.
    const name = (segments.at(-1) ?? '').replaceAll(/[\\,=]/gu, String.raw`\$&`);
    rewritten.searchParams.set('fieldSelector', `metadata.name=${name}`);
  }
  return rewritten;
}
