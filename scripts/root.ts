import { findReleaseRoot } from '../src/base/release-root.ts';

/** The checkout that this runs from, also as part of a bundle below `build/`. */
export const root = findReleaseRoot(import.meta.url);
