import { access, constants } from 'node:fs/promises';

/** Whether there is such a file, and perhaps whether it may be used so. */
export async function isThere(path: string, mode: number = constants.F_OK): Promise<boolean> {
  return access(path, mode).then(
    () => true,
    () => false,
  );
}
