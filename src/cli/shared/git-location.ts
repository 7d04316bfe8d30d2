/** Converts the scp-like form that forges show, git@host:team/name.git, and leaves other URLs unchanged. */
export function normalizeGitUrl(url: string): string {
  return url.replace(/^([\w.-]+@[\w.-]+):\/?/, 'ssh://$1/');
}

/** Returns the directory as `spec.path` takes it, or an empty string for the repository's root. */
export function normalizeGitPath(path: string): string {
  return path.replaceAll(/^\.?\/|^\.$|\/$/g, '');
}
