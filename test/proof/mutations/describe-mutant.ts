import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import path from 'node:path';

import type { MemberRuntime } from '../../../scripts/lab/member-process.ts';
import { mutationVariable, type Mutation } from './mutation.ts';

/** How a member starts from the sources with this mutation. Its library, if any, is compiled into `directory`. */
export function describeMutant(
  mutation: Mutation,
  usual: Readonly<Record<string, string>>,
  directory: string,
): MemberRuntime {
  const nodeArguments = ['--import', path.join(import.meta.dirname, 'preload.ts')];
  const environment = { ...usual, [mutationVariable]: JSON.stringify(mutation) };
  if (mutation.library === undefined) return { nodeArguments, environment };
  const source = path.join(import.meta.dirname, mutation.library);
  const library = path.join(directory, `${mutation.library}.so`);
  if (!existsSync(library)) execFileSync('cc', ['-shared', '-fPIC', '-o', library, source]);
  const preloaded = `${library} ${usual['LD_PRELOAD'] ?? ''}`;
  return { nodeArguments, environment: { ...environment, LD_PRELOAD: preloaded } };
}
