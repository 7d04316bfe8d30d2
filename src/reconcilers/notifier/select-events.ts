import type { Event } from '../../api/builtin.ts';
import type { Notifier } from '../../api/generated/notifier.ts';
import { isOwnComponent } from '../../api/names.ts';

type Spec = Notifier['spec'];
type Match = NonNullable<Spec['match']>[number];
type Topic = NonNullable<Spec['topics']>[number];

const topics: Readonly<Record<Topic, readonly Match[]>> = {
  MemberOffline: [{ kind: 'Member', reason: 'NoHeartbeat' }],
  Healing: [
    { kind: 'Instance', reason: 'Healed' },
    ...['Waiting', 'Fencing', 'SwitchedOff', 'Fenced', 'Quarantined'].map(
      (reason) => ({ kind: 'Member', type: 'Warning', reason }) as const,
    ),
  ],
  BackupFailed: ['BackupFailed', 'BackupInterrupted', 'BackupPartial', 'DrillFailed'].map((reason) => ({
    kind: 'BackupSchedule',
    reason,
  })),
  CommitHeld: [{ kind: 'GitRepository', reason: 'CommitHeld' }],
};

const eventsPerRequest = 50;

export function isSelected({ topics: named, match }: Spec, event: Event): boolean {
  if (match?.some((entry) => matches(entry, event)) === true) return true;
  // Admission keeps tenants from writing Events under these names.
  if (!isOwnComponent(event.reportingComponent)) return false;
  const entries =
    named?.flatMap((topic) => topics[topic]) ?? (match === undefined ? Object.values(topics).flat() : []);
  return entries.some((entry) => matches(entry, event));
}

/**
 * Returns the oldest matching Events with a resourceVersion between `after` and `upTo`. A repeated Event gets a new version,
 * so the range can become empty through repeats or expiry. `upTo` is then ignored.
 */
export function selectEvents(
  spec: Spec,
  events: readonly Event[],
  after: number,
  upTo = Infinity,
): readonly Event[] {
  const oldest = events
    .filter((event) => versionOf(event) > after && isSelected(spec, event))
    .toSorted((a, b) => versionOf(a) - versionOf(b))
    .slice(0, eventsPerRequest);
  const bounded = oldest.filter((event) => versionOf(event) <= upTo);
  return bounded.length > 0 ? bounded : oldest;
}

/**
 * Returns the version up to which Events count as sent. A new Notifier begins at its own resourceVersion. So does a Notifier
 * whose status comes from another history of the store, as after a restore.
 */
export function findSentVersion(notifier: Notifier): number {
  const own = versionOf(notifier);
  const sent = Number(notifier.status?.sentVersion);
  return sent <= own ? sent : own;
}

/** Resource versions are comparable across kinds, because all kinds share the store's revision counter. */
export function versionOf({ metadata }: Event | Notifier): number {
  return Number(metadata.resourceVersion);
}

function matches({ kind, namespace, reason, type }: Match, event: Event): boolean {
  const pairs = [
    [kind, event.involvedObject.kind],
    [namespace, event.involvedObject.namespace],
    [reason, event.reason],
    [type, event.type],
  ];
  return pairs.every(([wanted, found]) => wanted === undefined || wanted === found);
}
