import { uptime } from 'node:os';
import { silentLogger } from '../../base/logger.ts';
import { createCommandBroker } from '../../hostagent/exec/command-broker.ts';
import { findProgram } from '../../hostagent/exec/find-program.ts';
import { readBootId } from '../../hostagent/exec/process-identity.ts';
import { tryPostToMember } from '../../membership/client/post-to-member.ts';
import type { ClockReferences } from '../../membership/clock/clock-references.ts';
import { credentialsOf } from '../../membership/validity/query-membership.ts';

const limits = { connectMs: 1_000, replyMs: 2_000 };

export const hostClockReferences: ClockReferences = {
  // Every release dates each response, even a refusal, by its host's clock.
  askPeer: async (peer, identity, signal) =>
    (
      await tryPostToMember(
        { address: peer.address, path: '/livez' },
        credentialsOf(identity, [peer]),
        limits,
        signal,
      )
    ).dateMs,
  async isSynchronized() {
    if ((await findProgram('timedatectl')) === undefined) return false;
    const broker = createCommandBroker(silentLogger);
    const command = {
      program: 'timedatectl',
      args: ['show', '--property=NTPSynchronized', '--value'],
      timeoutMs: 5_000,
    };
    const answer = await broker.run(command, new AbortController().signal).catch(() => '');
    broker.close();
    return answer.trim() === 'yes';
  },
  readBoot: async () => ({ bootId: await readBootId(), uptimeMs: Math.round(uptime() * 1_000) }),
};
