import { dirname, join } from 'node:path';
import { sha256Hex } from '../../../../base/sha256-hex.ts';

/** Returns a path beside the container's directory, which only the host's root may enter. It is short enough for a socket. */
export function pathBesideContainerDir(directory: string): string {
  return join(dirname(directory), `.${sha256Hex(directory).slice(0, 16)}`);
}
