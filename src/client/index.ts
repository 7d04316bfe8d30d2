// The package's entry point. Every name here is public API: see docs/reference/client.md.
export { ApiError } from '../api/api-error.ts';
export { configMaps, events, namespaces, secrets } from '../api/builtin.ts';
export type { ConfigMap, Event, Namespace, Secret } from '../api/builtin.ts';
// oxlint-disable-next-line muster/no-barrel -- generated: one type and one resource for each file of crds/
export * from '../api/generated/kinds.ts';
export type { Condition, KubernetesObject, ObjectMeta } from '../api/meta.ts';
export type { ObjectName, Resource } from '../api/resource.ts';
export { createClient } from './create-client.ts';
export type {
  ApplyOptions,
  Change,
  Client,
  Informer,
  ListOptions,
  Manifest,
  WaitOptions,
  WatchOptions,
} from './client.ts';
