import { readFileSync } from 'node:fs';

/** Returns undefined if the file is missing. Synchronous, because the kernel responds from memory faster than the thread pool would. */
export function readKernelFile(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return undefined;
  }
}
