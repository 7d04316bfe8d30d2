import type { ServedKind } from '../served-kind.ts';
import { builtInKind } from './built-in-kind.ts';
import { resourceSchema } from './schema-parts.ts';

/** The kinds that `kubectl apply --prune` and `kubectl cluster-info` request from every cluster. */
const names: Readonly<Record<string, readonly string[]>> = {
  '': ['Endpoints', 'PersistentVolume', 'PersistentVolumeClaim', 'ReplicationController', 'Service'],
  apps: ['DaemonSet', 'Deployment', 'ReplicaSet', 'StatefulSet'],
  batch: ['CronJob', 'Job'],
  'networking.k8s.io': ['Ingress'],
};
const plurals: Readonly<Record<string, string>> = { Endpoints: 'endpoints', Ingress: 'ingresses' };

/**
 * Kubernetes kinds that have no objects in Muster. They can be listed, because clients take an unknown kind for a broken
 * cluster. An attempt to create one gets an error that names the alternative.
 */
export const alwaysEmptyKinds: readonly ServedKind[] = Object.entries(names).flatMap(([group, kinds]) =>
  kinds.map((kind) =>
    builtInKind({
      group,
      kind,
      plural: plurals[kind] ?? `${kind.toLowerCase()}s`,
      namespaced: kind !== 'PersistentVolume',
      schema: resourceSchema('Always empty: Muster runs Instances (instances.muster.dev).', {}),
      isAbsent: true,
    }),
  ),
);
