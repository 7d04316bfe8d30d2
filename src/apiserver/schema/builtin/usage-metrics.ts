import type { KubernetesObject } from '../../../api/meta.ts';
import { musterGroup } from '../../../api/meta.ts';
import { builtInKind } from './built-in-kind.ts';
import { field, resourceSchema } from './schema-parts.ts';
import { viewMetadata } from './view-metadata.ts';

const group = { group: 'metrics.k8s.io', version: 'v1beta1' } as const;
const usage = field.textMap('cpu and memory.');
const times = {
  timestamp: field.time('When it was measured.'),
  window: field.text('The interval over which CPU usage is averaged.'),
};

/** The usage of instances as PodMetrics, for `kubectl top pods`. */
export const podMetricsKind = builtInKind({
  ...group,
  kind: 'PodMetrics',
  plural: 'pods',
  schema: resourceSchema('The current resource usage of a running instance.', {
    ...times,
    containers: field.list(
      'A single entry that represents the whole instance.',
      field.object('The instance.', { name: field.text('Always "instance".'), usage }),
    ),
  }),
  view: {
    of: { group: musterGroup, version: 'v1alpha1', plural: 'instances' },
    show: (stored) => ({
      apiVersion: 'metrics.k8s.io/v1beta1',
      kind: 'PodMetrics',
      metadata: viewMetadata(stored as unknown as KubernetesObject), // the object was validated when stored
    }),
    isMeasured: true,
  },
});

/** The usage of members as NodeMetrics, for `kubectl top nodes`. */
export const nodeMetricsKind = builtInKind({
  ...group,
  kind: 'NodeMetrics',
  plural: 'nodes',
  namespaced: false,
  schema: resourceSchema('The current resource usage of a member.', { ...times, usage }),
  view: {
    of: { group: musterGroup, version: 'v1alpha1', plural: 'members' },
    show: (stored) => ({
      apiVersion: 'metrics.k8s.io/v1beta1',
      kind: 'NodeMetrics',
      metadata: viewMetadata(stored as unknown as KubernetesObject), // the object was validated when stored
    }),
    isMeasured: true,
  },
});
