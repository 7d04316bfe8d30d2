import { findCondition } from '../../api/conditions.ts';
import type { Instance } from '../../api/generated/instance.ts';

interface Seen {
  readonly generation: number | undefined;
  readonly state: string | undefined;
}

const settledStates = ['Frozen', 'Running', 'Stopped'];

/** Returns a function that turns the events of a watch, which began at `sinceMs`, into the actions of LXD's lifecycle events. */
export function createLifecycleReader(
  sinceMs: number,
): (type: 'ADDED' | 'DELETED' | 'MODIFIED', instance: Instance) => readonly string[] {
  const known = new Map<string | undefined, Seen>();
  return (type, instance) => {
    const { uid, generation } = instance.metadata;
    if (type === 'DELETED') {
      known.delete(uid);
      return ['instance-deleted'];
    }
    const before =
      known.get(uid) ??
      (type === 'ADDED' ? { generation, state: 'Stopped' } : guessBefore(instance, sinceMs));
    const state = settledStates.find((one) => one === instance.status?.state) ?? before.state;
    known.set(uid, { generation, state });
    return [
      ...(type === 'ADDED' ? ['instance-created'] : []),
      ...(generation === before.generation ? [] : ['instance-updated']),
      ...(state === before.state ? [] : [nameChange(before.state, state)]),
    ];
  };
}

/** Infers the earlier state from the status. This avoids listing all instances for every `lxc` command. */
function guessBefore({ metadata: { generation }, status }: Instance, sinceMs: number): Seen {
  // Allow one second of slack, because timestamps are truncated to whole seconds.
  const hasChanged = Date.parse(findCondition(status, 'Running')?.lastTransitionTime ?? '') > sinceMs - 1_000;
  const isObserved = status?.observedGeneration === generation;
  const state = hasChanged && isObserved ? undefined : status?.state;
  return { generation: status?.observedGeneration ?? generation, state };
}

function nameChange(before: string | undefined, after: string | undefined): string {
  if (after === 'Stopped') return 'instance-stopped';
  if (after === 'Frozen') return 'instance-paused';
  return before === 'Frozen' ? 'instance-resumed' : 'instance-started';
}
