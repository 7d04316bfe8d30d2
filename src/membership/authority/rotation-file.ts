import { readFile, rm } from 'node:fs/promises';
import { ignoreCodes } from '../../base/system-code-of.ts';
import type { DataDir } from '../files/data-dir.ts';
import { writeFileAtomically } from '../files/write-file.ts';
import { parseRotation, type OpenRotation } from './rotation-record.ts';

/**
 * While a CA is exchanged, one file says which keys count on this member, and not `cluster.crt` and
 * `cluster.key`: two files cannot change at once, and a member has to start after a power cut between them.
 */
export async function readRotationFile({ exchange }: DataDir): Promise<OpenRotation | undefined> {
  const text = await readFile(exchange, 'utf8').catch(ignoreCodes('ENOENT'));
  if (text === undefined) return undefined;
  return parseRotation(text, exchange) as OpenRotation; // written by this member
}

export async function writeRotationFile({ exchange: file }: DataDir, exchange: OpenRotation): Promise<void> {
  await writeFileAtomically(file, `${JSON.stringify(exchange)}\n`, 0o600);
}

export async function removeRotationFile({ exchange }: DataDir): Promise<void> {
  await rm(exchange, { force: true });
}
