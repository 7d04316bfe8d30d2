import { readFile } from 'node:fs/promises';

import type { LabMember } from '../../scripts/lab/spec.ts';
import { sampleProcesses } from '../kit/sample-processes.ts';
import type { CpuShares } from './cpu-shares.ts';

export interface Cost {
  readonly cpuMs: number;
  /** The TCP connections that the member opened or accepted. Each is one TLS handshake. */
  readonly handshakes: number;
  /** As the member's NIC counts them, with all headers. */
  readonly receivedBytes: number;
}

/** Runs the work, and returns what each member spent meanwhile, by name. */
export async function measureCosts(
  members: readonly LabMember[],
  shares: CpuShares,
  work: () => Promise<void>,
): Promise<ReadonlyMap<string, Cost>> {
  const readAll = (): Promise<Cost[]> => Promise.all(members.map((member) => readCost(member, shares)));
  const before = await readAll();
  await work();
  const after = await readAll();
  return new Map(
    members.map(({ name }, index) => {
      const spent = (key: keyof Cost): number => (after[index]?.[key] ?? 0) - (before[index]?.[key] ?? 0);
      return [
        name,
        { cpuMs: spent('cpuMs'), handshakes: spent('handshakes'), receivedBytes: spent('receivedBytes') },
      ];
    }),
  );
}

async function readCost(member: LabMember, shares: CpuShares): Promise<Cost> {
  const pids = await shares.listPids(member);
  const read = (file: string): Promise<string> => readFile(`/proc/${Math.min(...pids)}/net/${file}`, 'utf8');
  // The fifth to seventh counters are ActiveOpens, PassiveOpens and AttemptFails.
  const tcp = /^Tcp:(?: -?\d+){4} (\d+) (\d+) (\d+)/m.exec(await read('snmp')) ?? [];
  const [, opened = 0, accepted = 0, failed = 0] = tcp.map(Number);
  return {
    cpuMs: (await sampleProcesses(pids)).cpuSeconds * 1_000,
    handshakes: opened + accepted - failed,
    receivedBytes: Number(/eth0:\s*(\d+)/.exec(await read('dev'))?.[1]),
  };
}
