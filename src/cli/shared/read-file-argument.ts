import { readFile } from 'node:fs/promises';
import { UsageError } from '../../base/usage-error.ts';

/** Reads a text file that the user has named. A failure is a usage error. */
export function readFileArgument(file: string, problem = `cannot read ${file}`): Promise<string> {
  return readFile(file, 'utf8').catch((cause: unknown) => {
    throw new UsageError(problem, { cause });
  });
}
