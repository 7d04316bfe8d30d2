// Mocha loads this before any test. Every member that a test starts inherits the variable.
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { saveUnlistedWrites, unlistedWritesEnvVar } from '../../src/daemon/save-unlisted-writes.ts';

const directory = mkdtempSync(path.join(tmpdir(), 'muster-unlisted-'));
const file = path.join(directory, 'writes');
writeFileSync(file, '');
process.env[unlistedWritesEnvVar] = file;
saveUnlistedWrites();
process.once('exit', () => rmSync(directory, { recursive: true, force: true }));

/** Returns the writes that were reported since the last call. */
export function takeUnlistedWrites() {
  const lines = readFileSync(file, 'utf8').split('\n').filter(Boolean);
  if (lines.length > 0) writeFileSync(file, '');
  return [...new Set(lines)];
}

function check() {
  assert.deepEqual(
    takeUnlistedWrites(),
    [],
    'Muster took a declared field that src/api/declared/writes.yaml does not list',
  );
}

export const mochaHooks = { afterEach: check, afterAll: check };
