// The labels and annotations of InstanceSets. The web page cannot import them from `instance-set.ts`, which needs Node.
import type { LabelsAndAnnotations } from '../copy-labels-and-annotations.ts';
import type { InstanceSetSpec } from '../generated/instance-set.ts';

/** Two labels on the instances of a set: the set's name, and the hash of the template that they were created from. */
export const instanceSetLabel = 'muster.dev/instance-set';
export const templateHashLabel = 'muster.dev/template-hash';
/** An annotation on an instance: the `spec.restartedAt` of its InstanceSet that it was last restarted for, or created with. */
export const restartedAnnotation = 'muster.dev/restarted-at';
/**
 * An annotation on a set: the ID of a failed rollout to retry. Later rollouts ignore the annotation, so it need not be
 * removed.
 */
export const retryAnnotation = 'muster.dev/retry-rollout';

/** An annotation on a replica that its set has stopped in a scale-down, and keeps for its disk. */
export const scaledDownAnnotation = 'muster.dev/scaled-down';

/** Returns the marks by which a set adopts an instance as it is, without a replacement or a restart. */
export function pickSetMarks({
  labels = {},
  annotations = {},
}: LabelsAndAnnotations): Required<LabelsAndAnnotations> {
  const pick = (marks: Readonly<Record<string, string>>, ...keys: readonly string[]) =>
    Object.fromEntries(Object.entries(marks).filter(([key]) => keys.includes(key)));
  return {
    labels: pick(labels, instanceSetLabel, templateHashLabel),
    annotations: pick(annotations, restartedAnnotation),
  };
}

/** Whether the set may erase the root disks of its replicas. */
export function hasDisposableDisks({ updateStrategy }: InstanceSetSpec): boolean {
  return updateStrategy?.type === 'Replace';
}

/** Whether a rollout takes snapshots, and goes back to them if it fails. */
export function restoresOnFailure(spec: InstanceSetSpec): boolean {
  const { withVolumes, onFailure = withVolumes === true ? 'Restore' : 'Halt' } = spec.updateStrategy ?? {};
  return onFailure === 'Restore' && !hasDisposableDisks(spec);
}
