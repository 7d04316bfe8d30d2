import { findCondition, isTrue } from '../../api/conditions.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { Member } from '../../api/generated/member.ts';
import { findRunLease, healableCondition } from '../../api/healing/run-lease.ts';
import { keyOf } from '../../api/resource.ts';
import { isDeleting } from '../finalizers.ts';
import { quorumOf } from '../member/role-view.ts';
import type { FindPlace } from '../placement/place.ts';
import { orderWaiting } from '../placement/waiting-order.ts';
import { evaluateTakeover } from './lease.ts';
import { findRescue } from './rescue.ts';

export interface FailureDeps {
  readonly listMembers: () => readonly Member[];
  readonly instancesOn: (member: string) => readonly Instance[];
  readonly findPlace: FindPlace;
  /** Whether the cluster requires fencing and this member has no FenceDevice. */
  readonly lacksFencing: (member: string) => boolean;
}

interface Fate {
  readonly action: 'Down' | 'Heal';
  readonly to?: string;
  readonly message: string;
}

export interface Failure {
  readonly quorumProblem: string | undefined;
  readonly instances: readonly (Fate & { readonly name: string })[];
}

/** Predicts what automatic healing would do if the member failed now. */
export function foreseeFailure(name: string, deps: FailureDeps): Failure {
  const quorumProblem = evaluateLoss(name, deps.listMembers());
  const planned = new Map<string, string>();
  const findPlace: FindPlace = (instance, desired) => deps.findPlace(instance, { ...desired, planned });
  const trusts = deps.lacksFencing(name) ? 'Watchdog' : 'Guard';
  const instances = orderWaiting(deps.instancesOn(name))
    .filter(({ metadata }) => !isDeleting(metadata))
    .map((instance) => {
      const fate =
        quorumProblem === undefined
          ? findFate(instance, trusts, findPlace)
          : down('nothing is healed without a quorum');
      if (fate.to !== undefined) planned.set(keyOf(instance), fate.to);
      return { name: keyOf(instance), ...fate };
    });
  return { quorumProblem, instances };
}

/** Returns why the member's failure would lose the quorum, if so. Unlike an evacuated member, it cannot hand over its vote. */
function evaluateLoss(name: string, members: readonly Member[]): string | undefined {
  const voters = members.filter(({ status }) => status?.databaseRole === 'voter');
  const left = voters.filter(
    ({ metadata, status }) => metadata.name !== name && isTrue(status, 'Online'),
  ).length;
  const needed = quorumOf(voters.length);
  return left < needed
    ? `the database has no quorum without ${name}: votes left ${left}, needed ${needed}`
    : undefined;
}

function findFate(instance: Instance, trusts: 'Guard' | 'Watchdog', findPlace: FindPlace): Fate {
  const healable = findCondition(instance.status, healableCondition);
  if (healable?.status !== 'True') return down(healable?.message ?? 'healing is not enabled for it');
  const lease = findRunLease(instance);
  const revoked = lease && { ...lease, revocation: 'supposed' };
  if (revoked && evaluateTakeover(revoked, { revokedMs: Infinity, trusts, isOff: false }) === 'Unproven')
    return down('the cluster could not verify that it has stopped until you confirm that its host is off');
  const place = findRescue(instance, healable, findPlace);
  return place.kind === 'none'
    ? down(`no member can take it: ${place.message}`)
    : { action: 'Heal', to: place.member, message: healable.message };
}

function down(message: string): Fate {
  return { action: 'Down', message };
}
