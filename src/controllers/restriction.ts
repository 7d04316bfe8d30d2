import { restrictions as resource } from '../api/generated/resources.ts';
import type { Restriction } from '../api/generated/restriction.ts';
import type { KubernetesObject } from '../api/meta.ts';
import { defaultNamespace, restrictionName } from '../api/names.ts';
import { formatKey, keyInNamespaceOf, parseKey } from '../api/resource.ts';
import { complianceStep, type ComplianceDeps } from '../reconcilers/restriction/compliance.ts';
import type { Informer, InformerChange } from '../runtime/informer.ts';
import { relatedKeys, type KeyStream } from '../runtime/key-stream.ts';
import { hasSpecChanged } from '../runtime/what-changed.ts';
import { createController, type Controller, type ControllerTools } from './controller.ts';
import { isReferenceChange, enqueueOnChange, recountDebounceMs } from './views/wakers.ts';
import type { ClusterView } from './views/cluster-view.ts';

// The debounce delay is long, because each pass reads the whole namespace and its result is only informational.
const quietMs = 500;

export function createRestrictionController(
  { informers, indexes, ledger }: ClusterView,
  tools: ControllerTools,
): Controller {
  const { restrictions, instances, instanceSets, profiles, storageVolumes, forwards, members } = informers;
  const { clock } = tools;
  const on = <T extends KubernetesObject>(
    source: Informer<T>,
    when: (change: InformerChange<T>) => boolean = hasSpecChanged,
  ): KeyStream => {
    const toKeys = (change: InformerChange<T>): readonly string[] => {
      const key = formatKey({ ...parseKey(change.key), name: restrictionName });
      return restrictions.get(key) !== undefined && when(change) ? [key] : [];
    };
    return relatedKeys(source, toKeys, { quietMs: () => quietMs + recountDebounceMs(ledger), clock });
  };
  const depsFor = (restriction: Restriction): ComplianceDeps => {
    const { namespace = defaultNamespace } = restriction.metadata;
    return {
      listObjects: () => [
        ...indexes.instancesByNamespace.of(namespace),
        ...[instanceSets, profiles, storageVolumes, forwards]
          .flatMap((informer): readonly KubernetesObject[] => informer.list())
          .filter(({ metadata }) => metadata.namespace === namespace),
      ],
      getProfile: (name) => profiles.get(keyInNamespaceOf(restriction, name)),
      getMember: (name) => members.get(name),
    };
  };
  return createController<Restriction, ComplianceDeps>(
    {
      resource,
      informer: restrictions,
      statusSteps: [complianceStep],
      depsFor,
      alsoOn: [
        on(instances, isReferenceChange),
        on(instanceSets),
        on(profiles),
        on(forwards),
        on(
          storageVolumes,
          (change) =>
            hasSpecChanged(change) || change.before?.status?.member !== change.after?.status?.member,
        ),
        enqueueOnChange(members, restrictions, clock, { when: hasSpecChanged }),
      ],
    },
    tools,
  );
}
