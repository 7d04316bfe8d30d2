import path from 'node:path';

/** The checkout that this runs from. */
export const root = path.join(import.meta.dirname, '..');
