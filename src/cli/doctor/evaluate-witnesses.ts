import { isWitness } from '../../api/cluster/witness.ts';
import type { Member } from '../../api/generated/member.ts';
import { isMemberOffline } from '../../api/healing/is-member-offline.ts';
import { good, warning, type Finding } from './finding.ts';

/** Checks each online witness, and suggests one to a cluster of two. */
export function evaluateWitnesses(members: readonly Member[]): readonly Finding[] {
  const joined = members.filter(({ status }) => status?.id !== undefined);
  if (joined.length !== 2 || joined.some(isWitness))
    return joined.filter((one) => isWitness(one) && !isMemberOffline(one)).map(evaluateWitness);
  // Not a warning, which would change the exit code for a cluster that has always had two members.
  return [
    {
      ...good(
        'witness',
        'none: with two members, the loss of the leader stops all writes, and nothing is healed',
      ),
      help: 'add a small third host that only votes: muster cluster add NAME --witness',
    },
  ];
}

function evaluateWitness({ metadata: { name }, spec, status }: Member): Finding {
  if ((status?.instanceCount ?? 0) > 0)
    return warning('witness', `${name} still has instances`, 'move them to another member');
  if (status?.databaseRole === 'voter') return good('witness', `${name} votes, and runs nothing`);
  const help =
    spec.evacuated === true
      ? `muster cluster restore ${name}`
      : 'a cluster needs only one witness, and two other members';
  return warning('witness', `${name} has no vote`, help);
}
