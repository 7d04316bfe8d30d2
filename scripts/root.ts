import path from 'node:path';

import { findReleaseRoot } from '../src/base/release-root.ts';

/** The checkout that this runs from, also as part of a bundle below `build/`. */
export const root = findReleaseRoot(import.meta.url);

/** Run with `sh` in place of `npm`, so that npm trusts the host's CAs. */
export const npmScript = path.join(root, 'scripts', 'npm');
