import { systemClock } from '../../../base/clock.ts';
import { describeError } from '../../../base/describe-error.ts';
import { createDeadline } from '../../../base/deadline.ts';
import { createMemberContext, connectToPeer } from '../../../consensus/peer/peer-tls.ts';
import { OperatorError } from '../../../base/operator-error.ts';
import { printProgress } from '../../print-progress.ts';
import { confirmOrAbort, type ConfirmedFlags } from './confirm.ts';
import { startNewClusterEpoch } from './new-epoch.ts';
import { requireRaftLog, withStoppedMember, type StoppedMember } from './stopped-member.ts';

/** Recreates the cluster from one surviving member, after a majority of the database members were permanently lost. */
export async function recoverFromQuorumLoss({ dataDir, yes }: ConfirmedFlags): Promise<void> {
  await withStoppedMember(dataDir, async (member) => {
    const log = await requireRaftLog(member);
    const others = othersOf(member);
    await requireNoReachableMember(member);
    const names = others.map(({ name }) => name).join(', ');
    await confirmOrAbort(
      `This makes ${member.config.name} the only database member of the cluster, from its own copy ` +
        `(term ${log.lastTerm}, index ${log.lastIndex}).\n` +
        'Do this on ONE member only, the one with the highest term and index, and only if the other ' +
        'database\n' +
        'members can never be started again. Writes that had not reached this member are lost.\n' +
        (others.length === 0
          ? 'The cluster has no other member.\n'
          : `When the other members (${names}) start, they set their data aside and copy this member's database.\n`),
      { operation: 'Recover', yes: yes === true },
    );
    const { epoch, setAside } = await startNewClusterEpoch(member, (peer) => peer);
    printProgress(`the cluster restarts from ${member.config.name}, in epoch ${epoch}; start its daemon now`);
    if (setAside !== undefined) printProgress(`the previous database is saved in ${setAside}`);
  });
}

function othersOf({ config, peers }: StoppedMember) {
  return peers.filter(({ name }) => name !== config.name);
}

const answerLimitMs = 3_000;

/** Throws if another member answers: the cluster may still have a quorum, and recovery would split it in two. */
export async function requireNoReachableMember(member: StoppedMember): Promise<void> {
  const context = createMemberContext(member.identity.member);
  const answers = await Promise.all(
    othersOf(member).map(async (peer) => {
      using deadline = createDeadline(systemClock, answerLimitMs, `asking ${peer.name}`);
      try {
        const socket = await connectToPeer(peer, context, systemClock, deadline.signal);
        socket.destroy();
        return [`${peer.name} (${peer.address})`];
      } catch (error) {
        printProgress(`${peer.name} at ${peer.address} does not answer (${describeError(error)})`);
        return [];
      }
    }),
  );
  const living = answers.flat();
  if (living.length === 0) return;
  throw new OperatorError(
    `these members are running: ${living.join(', ')}. If quorum is permanently lost, stop them ` +
      'first; otherwise start this member as usual',
  );
}
