import type { ServedKind } from '../served-kind.ts';
import { builtInKind } from './built-in-kind.ts';
import { resourceSchema } from './schema-parts.ts';

/** Whatever `kubectl apply --prune` and `kubectl cluster-info` ask every cluster for. */
const names: Readonly<Record<string, readonly string[]>> = {
  '': ['Endpoints', 'PersistentVolume', 'PersistentVolumeClaim', 'ReplicationController', 'Service'],
  apps: ['DaemonSet', 'Deployment', 'ReplicaSet', 'StatefulSet'],
  batch: ['CronJob', 'Job'],
  'networking.k8s.io': ['Ingress'],
};
const plurals: Readonly<Record<string, string>> = { Endpoints: 'endpoints', Ingress: 'ingresses' };

/**
 * Kinds of Kubernetes of which Muster has no objects. Clients can list them, since they take an unknown kind for a
 * broken cluster; whoever creates one is told what there is instead.
 */
export const absentKinds: readonly ServedKind[] = Object.entries(names).flatMap(([group, kinds]) =>
  kinds.map((kind) =>
    builtInKind({
      ...{ group, kind, plural: plurals[kind] ?? `${kind.toLowerCase()}s` },
      namespaced: kind !== 'PersistentVolume',
      schema: resourceSchema('Always empty: Muster runs Instances (instances.muster.dev).', {}),
      isAbsent: true,
    }),
  ),
);
