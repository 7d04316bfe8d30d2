import type { KubernetesObject } from '../api/meta.ts';

/**
 * A controller's own writes that its cache may not show yet. Reconciling the older copy would cause a conflict, or
 * repeat a random choice with another result.
 */
export interface UncachedWrites {
  readonly note: (key: string, written: KubernetesObject) => void;
  /** True while the copy is older than our write. The newer version will requeue the key. */
  readonly isOutdated: (key: string, cached: KubernetesObject) => boolean;
  readonly forget: (key: string) => void;
}

export function trackUncachedWrites(): UncachedWrites {
  const versions = new Map<string, bigint>();
  return {
    note(key, { metadata }) {
      const version = parseVersion(metadata.resourceVersion);
      if (version !== undefined) versions.set(key, version);
    },
    isOutdated(key, { metadata }) {
      const written = versions.get(key);
      const cached = parseVersion(metadata.resourceVersion);
      if (written === undefined || cached === undefined) return false;
      if (cached < written) return true;
      versions.delete(key);
      return false;
    },
    forget: (key) => versions.delete(key),
  };
}

/** Kubernetes' resourceVersions compare as integers: KEP-5504. Undefined for any other form. */
function parseVersion(version: string | undefined): bigint | undefined {
  return version !== undefined && /^\d+$/.test(version) ? BigInt(version) : undefined;
}
