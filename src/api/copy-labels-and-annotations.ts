import { markRules } from './generated/marks.ts';
import type { ObjectMeta } from './meta.ts';
import { musterGroup } from './meta.ts';

export type LabelsAndAnnotations = Pick<ObjectMeta, 'annotations' | 'labels'>;

/**
 * Returns the labels and annotations to copy to another cluster: all except kubectl's, and those that `marks.yaml` drops. Owner references
 * and finalizers are dropped, because they mean nothing there.
 */
export function copyLabelsAndAnnotations({
  labels = {},
  annotations = {},
}: LabelsAndAnnotations): Required<LabelsAndAnnotations> {
  const keep = (marks: Readonly<Record<string, string>>) =>
    Object.fromEntries(
      Object.entries(marks).filter(([key]) =>
        key.includes(`${musterGroup}/`)
          ? markRules.get(key)?.copy === 'keep'
          : !key.startsWith('kubectl.kubernetes.io/'),
      ),
    );
  return { labels: keep(labels), annotations: keep(annotations) };
}
