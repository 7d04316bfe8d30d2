import type { ObjectMeta } from './meta.ts';
import { musterGroup } from './meta.ts';

export type Marks = Pick<ObjectMeta, 'annotations' | 'labels'>;

/**
 * Returns the labels and annotations, except those that Muster or kubectl act on. Owners and finalizers mean nothing in
 * another cluster.
 */
export function carryMarks({ labels = {}, annotations = {} }: Marks): Required<Marks> {
  const keep = (marks: Readonly<Record<string, string>>) =>
    Object.fromEntries(
      Object.entries(marks).filter(
        ([key]) => !key.includes(`${musterGroup}/`) && !key.startsWith('kubectl.kubernetes.io/'),
      ),
    );
  return { labels: keep(labels), annotations: keep(annotations) };
}
