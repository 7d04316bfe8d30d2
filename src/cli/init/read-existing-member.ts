import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';

export interface ExistingMember {
  readonly name: string;
  /** The member's address, as `host:port`. */
  readonly address: string;
}

/** Returns the member that this host already is, or undefined if there is none. */
export function readExistingMember(dataDir: string): ExistingMember | undefined {
  const file = path.join(dataDir, 'config.json');
  return existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as ExistingMember) : undefined; // musterd wrote this file
}
