import { execFile } from 'node:child_process';
import path from 'node:path';
import { promisify } from 'node:util';
import { findReleaseRoot } from '../../base/release-root.ts';

/** Relative to the root of a release or a checkout. */
export const privilegeProbe = 'packaging/probe-privileges';

const timeoutMs = 30_000;

/** Returns the privileges that this process lacks to run containers, as phrases that can follow "lacks". */
export async function findMissingPrivileges(): Promise<readonly string[]> {
  const script = path.join(findReleaseRoot(import.meta.url), privilegeProbe);
  const { stdout } = await promisify(execFile)('/bin/sh', [script], { timeout: timeoutMs });
  return stdout.split('\n').filter((line) => line !== '');
}
