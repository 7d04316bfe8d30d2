import { readlink, realpath } from 'node:fs/promises';
import { join } from 'node:path';
import type { MemberStatus } from '../../api/generated/member.ts';
import { explainLock } from '../../base/encryption/explain-lock.ts';
import { type Encryption, listSwap, readEncryption } from '../../base/encryption/read-encryption.ts';
import type { RunProgram } from '../../base/lxcfs.ts';
import type { CommandRunner } from '../exec/command.ts';
import { listDirectory } from '../exec/list-directory.ts';

export interface HostEncryption {
  readMember(signal: AbortSignal): Promise<MemberStatus['encryption']>;
  read(places: readonly string[], signal: AbortSignal): Promise<Encryption>;
  explainLock(place: string, signal: AbortSignal): Promise<string | undefined>;
}

export function createHostEncryption(
  commands: CommandRunner,
  dataDir: string,
  cephDirectory: string,
): HostEncryption {
  const runUntil =
    (signal: AbortSignal): RunProgram =>
    (program, args, timeoutMs) =>
      commands.run({ program, args, timeoutMs }, signal);
  const read: HostEncryption['read'] = (places, signal) => readEncryption(places, runUntil(signal));
  return {
    read,
    explainLock: (place, signal) => explainLock(place, runUntil(signal)),
    async readMember(signal) {
      const swap = await listSwap();
      const osds = await listOsdDevices(join(cephDirectory, 'osd'));
      return {
        dataDirectory: await read([await realpath(dataDir)], signal),
        ...(swap.length > 0 && { swap: await read(swap, signal) }),
        ...(osds.length > 0 && { cephDisks: await read(osds, signal) }),
      };
    },
  };
}

async function listOsdDevices(directory: string): Promise<readonly string[]> {
  const links = (await listDirectory(directory)).map((uid) =>
    readlink(join(directory, uid, 'block')).catch(() => []),
  );
  return (await Promise.all(links)).flat();
}
