/** Appends a key to a field path: `spec` and `ports` give `spec.ports`. The root is the empty path. */
export function childPath(path: string, key: string): string {
  return path === '' ? key : `${path}.${key}`;
}

export function indexPath(path: string, index: number): string {
  return `${path}[${index}]`;
}

const maxPathLength = 1_024;

/** A key can be as long as the whole body, and users only need to locate the field. */
export function shortenPath(path: string): string {
  return path.length <= maxPathLength ? path : `${path.slice(0, maxPathLength)}...`;
}

const maxNoted = 100; // Kubernetes reports at most 100 such fields too

/**
 * Records the path of an unknown or duplicate field, up to a limit. A body can have a million of them below one huge key,
 * and their full paths would exhaust memory.
 */
export function recordFieldPath(noted: string[], build: () => string): void {
  if (noted.length < maxNoted) noted.push(shortenPath(build()));
}
