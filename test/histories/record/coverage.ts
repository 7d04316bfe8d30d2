import * as kinds from '../../../src/api/generated/resources.ts';
import type { TrashItemSpec } from '../../../src/api/generated/trash-item.ts';
import { isRefusedForGit } from '../history/run.ts';
import { overlap, type Recording } from './recording.ts';

/** A run of many histories that never reaches one of these proves too little. */
const required = [
  ...['Pending', 'Copying', 'Stopping', 'Finishing', 'Copied', 'Starting', 'Failed'].map(
    (phase) => `move ${phase}`,
  ),
  ...['Evacuate', 'Heal', 'Move', 'Overwrite', 'Rebuild', 'Rename', 'Restart', 'Restore'].map(
    (action) => `claim ${action}`,
  ),
  ...['Shared', 'Standby'].map((disk) => `healing from ${disk}`),
  ...['Complete', 'Partial'].map((state) => `backup ${state}`),
  ...[
    'Deleted',
    'NamespaceDeleted',
    'Pruned',
    'Rebuilt',
    'ReplicaDeleted',
    'Restored',
    'Stray',
    'Swapped',
  ].map((reason) => `trash ${reason}`),
  ...['client-side', 'git', 'server-side'].map((tool) => `declared ${tool}`),
  ...['Operation', 'Snapshot'].map((kind) => `expired ${kind}`),
  ...['BackupSchedule', 'Cluster', 'Instance', 'Member', 'Namespace', 'NetworkForward'].map(
    (kind) => `overruled ${kind}`,
  ),
  ...['a backup', 'a standby copy', 'its own disk'].map((source) => `recovery from ${source}`),
  ...['a full quota', 'a partial backup', 'a rename', 'a replaced pool disk', 'a restored store'].map(
    (event) => `loss after ${event}`,
  ),
  'skipped object',
  'refused command',
  'upgraded member',
  'cluster restored',
  'stray',
  'predicted healing',
  'evacuate + roll-out',
  'move + restore',
  'move + power-off',
  'back-up + rename',
];

/** Returns the phases that the run has reached, and the pairs of actions that overlapped, as `ONE + OTHER`. */
export function listReached({
  observer,
  steps,
  disasters,
  checkedPredictions,
  commands,
  reached,
}: Recording): readonly string[] {
  const phases = [
    ...observer.listChanges(kinds.instances).flatMap(({ after }) => {
      const { move, claim, healed } = after?.status ?? {};
      return [
        move?.phase && `move ${move.phase}`,
        claim && `claim ${claim.action}`,
        healed && `healing from ${healed.disk}`,
      ];
    }),
    ...observer
      .listChanges(kinds.backupSchedules)
      .map(({ after }) => after?.status?.lastRun && `backup ${after.status.lastRun.state}`),
    ...observer.listChanges(kinds.members).map(({ after }) => after?.status?.strays && 'stray'),
    ...observer
      .listChanges(kinds.trashItems)
      .map(({ after }) => after && `trash ${isPruned(after.spec) ? 'Pruned' : after.spec.reason}`),
    checkedPredictions > 0 ? 'predicted healing' : undefined,
    commands.some(isRefusedForGit) ? 'refused command' : undefined,
    ...reached,
    ...disasters.map(() => 'cluster restored'),
  ];
  const pairs = steps.flatMap((one, index) =>
    steps
      .slice(0, index)
      .filter((other) => overlap(one, other))
      .map((other) => [one.action, other.action].toSorted().join(' + ')),
  );
  return [...new Set([...phases, ...pairs])].filter((name) => name !== undefined).toSorted();
}

function isPruned({ reason, erasedBy }: TrashItemSpec): boolean {
  return reason === 'Deleted' && erasedBy === 'system:serviceaccount:default:git';
}

/** Counts the histories that have reached each phase and pair. */
export class Coverage {
  readonly #counts = new Map<string, number>();

  add(reached: readonly string[]): void {
    for (const name of reached) this.#counts.set(name, (this.#counts.get(name) ?? 0) + 1);
  }

  listMissing(): readonly string[] {
    return required.filter((name) => !this.#counts.has(name));
  }

  describe(): string {
    const names = [...this.#counts.keys()].toSorted();
    const phases = names
      .filter((name) => !name.includes(' + '))
      .map((name) => `${name} (${this.#counts.get(name)})`);
    const pairs = Map.groupBy(
      names.filter((name) => name.includes(' + ')).map((name) => name.split(' + ')),
      ([first]) => first,
    );
    return [
      `Phases reached, and in how many histories: ${phases.join(', ')}`,
      'Actions that overlapped:',
      ...Array.from(pairs, ([first, all]) => `  ${first}: ${all.map(([, second]) => second).join(', ')}`),
    ].join('\n');
  }
}
