import { access, constants } from 'node:fs/promises';

/** Whether the file exists and, if `mode` is given, allows that access. */
export async function isAccessible(path: string, mode: number = constants.F_OK): Promise<boolean> {
  return access(path, mode).then(
    () => true,
    () => false,
  );
}
