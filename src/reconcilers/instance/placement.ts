import type { ConditionText } from '../../api/conditions.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { assumeNoStraysAnnotation } from '../../api/names.ts';
import { keyOf } from '../../api/resource.ts';
import type { Draft } from '../draft.ts';
import { formatTruncatedNames } from '../in-use.ts';
import { describePlacement } from '../placement/describe-placement.ts';
import type { FindPlacement, PlacementResult } from '../placement/place.ts';
import { blocked, type Outcome, type Step } from '../step.ts';

export interface PlacementDeps {
  readonly findPlace: FindPlacement;
  /** Returns the member with a stray that the instance waits for. */
  readonly findStray: (instance: Instance) => string | undefined;
  /** The members that have not reported their strays since the database was recovered. */
  readonly listUnreported: () => readonly string[];
  /** Returns the member of a snapshot in the instance's namespace. */
  readonly memberOfSnapshot: (name: string) => string | undefined;
  /** Returns a network or pool of the instance that members are creating at this moment, such as `network lan`. */
  readonly findUnfinished: (instance: Instance) => string | undefined;
  /** Records a decision, so that later ones count it before the cache shows it. */
  readonly assume: (key: string, member: string) => void;
}

const unfinishedRecheckMs = 250;
const strayRecheckMs = 5_000;
const unreportedRecheckMs = 2_000;

/** Chooses a member for an unplaced instance. Moving a placed instance is handled by `moveStep`. */
export const instancePlacementStep: Step<Draft<Instance>, PlacementDeps> = {
  condition: 'Placed',
  run(draft, deps) {
    const { status } = draft;
    if (status.member !== undefined) return placed(draft);
    delete status.placement;
    const holder = deps.findStray(draft);
    if (holder !== undefined) return describeLost(holder);
    // Only a new instance has to wait for reports of strays. One that has been placed before is fenced by its epoch.
    const unreported = status.epoch === undefined ? deps.listUnreported() : [];
    if (unreported.length > 0) return describeUnreported(unreported);
    // Waits until all members have created a new pool or network. Otherwise the member that finishes first would get all
    // instances of the same apply.
    const unfinished = draft.spec.placement?.member === undefined ? deps.findUnfinished(draft) : undefined;
    if (unfinished !== undefined) {
      const message = `waiting until all members have created ${unfinished}`;
      return { kind: 'waiting', reason: 'Waiting', message, recheckMs: unfinishedRecheckMs };
    }
    const choice = choose(draft, deps);
    const chosen = choice.kind === 'found' ? { member: choice.member } : {};
    if (choice.passedOver !== undefined) status.placement = { ...chosen, passedOver: [...choice.passedOver] };
    if (choice.kind === 'none') return blocked(choice.reason, choice.message);
    deps.assume(keyOf(draft), choice.member);
    status.member = choice.member;
    // The host starts nothing whose epoch is older than one it has seen.
    status.epoch = (status.epoch ?? 0) + 1;
    return placed(draft);
  },
};

function choose(draft: Instance, { findPlace, memberOfSnapshot }: PlacementDeps): PlacementResult {
  const { from, placement: target } = draft.spec;
  // A copy is placed on its snapshot's member, unless the spec has a placement.
  if (from?.kind !== 'Snapshot' || Object.keys(target ?? {}).length > 0)
    return findPlace(draft, { reason: 'new' });
  const member = memberOfSnapshot(from.name);
  if (member === undefined)
    return {
      kind: 'none',
      reason: 'SnapshotNotReady',
      message: `snapshot "${from.name}" is not on any member yet`,
    };
  return findPlace(draft, { reason: 'new', member });
}

/**
 * After a recovery, manifests may recreate an instance that still runs as a stray. The new instance would start without
 * that data.
 */
function describeLost(member: string): Outcome {
  const message =
    `member ${member} has a stray instance with this name: "muster stray adopt" replaces this ` +
    'instance with the stray, and "muster stray discard" removes the stray';
  return { kind: 'waiting', reason: 'NameTaken', message, recheckMs: strayRecheckMs };
}

function describeUnreported(members: readonly string[]): Outcome {
  const message =
    `the database was recovered, and this instance may still run on a member that has not reported since: ${formatTruncatedNames(members)}. ` +
    `Start that member, remove it if it is lost, or skip it with "kubectl annotate member NAME ${assumeNoStraysAnnotation}=true"`;
  return { kind: 'waiting', reason: 'MembersNotReported', message, recheckMs: unreportedRecheckMs };
}

/** Reports the placement, with the reasons for the decision unless the instance has moved since. */
function placed({ status: { member, placement: decision } }: Draft<Instance>): Outcome {
  const passedOver = decision?.member === member ? decision?.passedOver : undefined;
  return { kind: 'settled', reason: 'Placed', message: describePlacement({ member, passedOver }) };
}

/**
 * Returns `Ready` for an instance that has no member yet, with what blocks its placement. Afterwards its member reports
 * `Ready`.
 */
export function summarizeUnplaced(
  stored: Instance,
  draft: Instance,
  unsettled: ConditionText | undefined,
): ConditionText | undefined {
  if (stored.status?.member !== undefined) return undefined;
  if (unsettled !== undefined) return { ...unsettled, status: 'False' };
  return { status: 'False', reason: 'Placed', message: `it is now on member ${draft.status?.member ?? ''}` };
}
