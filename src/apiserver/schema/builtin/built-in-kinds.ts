import type { ServedKind } from '../served-kind.ts';
import { admissionPolicyKinds } from './admission-policy.ts';
import { alwaysEmptyKinds } from './always-empty-kinds.ts';
import { configMapKind } from './config-map.ts';
import { customResourceDefinitionKind } from './custom-resource-definition.ts';
import { eventKind, newEventKind } from './event.ts';
import { leaseKind } from './lease.ts';
import { limitRangeKind } from './limit-range.ts';
import { namespaceKind } from './namespace.ts';
import { nodeKind } from './node.ts';
import { podKind } from './pod.ts';
import { rbacKinds } from './rbac.ts';
import { resourceQuotaKind } from './resource-quota.ts';
import { secretKind } from './secret.ts';
import { serviceAccountKind } from './service-account.ts';
import { nodeMetricsKind, podMetricsKind } from './usage-metrics.ts';

/** The kinds that exist without a CRD, because clients and the API itself rely on them. */
export const builtInKinds: readonly ServedKind[] = [
  configMapKind,
  customResourceDefinitionKind,
  eventKind,
  leaseKind,
  limitRangeKind,
  newEventKind,
  namespaceKind,
  nodeKind,
  podKind,
  nodeMetricsKind,
  podMetricsKind,
  resourceQuotaKind,
  secretKind,
  serviceAccountKind,
  ...rbacKinds,
  ...admissionPolicyKinds,
  ...alwaysEmptyKinds,
];
