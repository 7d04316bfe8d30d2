import path from 'node:path';
import { findReleaseRoot } from '../../base/release-root.ts';

/** The paths of the release's files beside the code. */
export interface ReleasePaths {
  /** The compiled `muster-dqlite`. */
  readonly helper: string;
  readonly crds: string;
  /** The built web page. */
  readonly web: string;
  readonly defaultManifests: string;
}

export function findReleasePaths(): ReleasePaths {
  const root = findReleaseRoot(import.meta.url);
  return {
    helper: path.join(root, 'build/muster-dqlite'),
    web: path.join(root, 'build/web'),
    crds: path.join(root, 'crds'),
    defaultManifests: path.join(root, 'manifests/default'),
  };
}
