import { computed } from '@preact/signals';

import type { UsageSample } from '../../src/api/cluster/usage-sample.ts';
import { instances, members } from '../../src/api/generated/resources.ts';
import { musterApiVersion, type KubernetesObject } from '../../src/api/meta.ts';
import { resourcePath } from '../../src/api/resource.ts';
import { asked, type Answer } from './asked.ts';
import { namespace } from './namespace.ts';
import { may } from './rights.ts';

type Samples = Readonly<Record<string, UsageSample | undefined>>;

const resource = { apiVersion: musterApiVersion, kind: 'Usage', plural: 'usages', namespaced: true };

const usages = computed(() => {
  const scope = may({ verb: 'list', resource }) === false ? namespace.value : undefined;
  if (may({ verb: 'list', resource, namespace: scope }) !== true) return undefined;
  const path = resourcePath(resource, scope === undefined ? {} : { namespace: scope });
  return asked<{ instances: Samples; members?: Samples }>(path, 10_000).value;
});

/** Returns the current usage of a running instance or a member. */
export function usageOf({ kind, metadata }: KubernetesObject): UsageSample | undefined {
  return kind === members.kind
    ? usages.value?.members?.[metadata.name]
    : usages.value?.instances[metadata.uid ?? ''];
}

/** Returns the last hour of usage, if the user may read it. */
export function historyOf({ kind, metadata }: KubernetesObject): Answer<{ history: readonly UsageSample[] }> {
  const of = kind === members.kind ? members : instances;
  const { name, namespace: own } = metadata;
  if (may({ verb: 'get', resource: of, subresource: 'state', name, namespace: own }) !== true) return {};
  return asked(`${resourcePath<KubernetesObject>(of, metadata)}/state`, 30_000, {
    query: { history: 'true', resourceVersion: '0' },
  });
}
