import { compareText } from '../../base/compare-text.ts';
import { isJsonObject } from '../../base/json-object.ts';
import { sha256Hex } from '../../base/sha256-hex.ts';
import type { Instance } from '../generated/instance.ts';
import type { InstanceSet } from '../generated/instance-set.ts';
import { instances, instanceSets } from '../generated/resources.ts';
import type { OwnerReference } from '../meta.ts';
import { defaultNamespace } from '../names.ts';

/** On the instances of a set: its name, and which of its templates they were made from. */
export const instanceSetLabel = 'muster.dev/instance-set';
export const templateHashLabel = 'muster.dev/template-hash';

/** Names follow from the number, so that making one twice is harmless. */
export function nameReplica({ metadata }: InstanceSet, ordinal: number): string {
  return `${metadata.name}-${ordinal}`;
}

export function buildReplica(set: InstanceSet, name: string): Instance {
  const { name: setName, namespace = defaultNamespace, uid = '' } = set.metadata;
  const { apiVersion, kind } = instanceSets;
  const { metadata, spec } = set.spec.template;
  return {
    apiVersion,
    kind: instances.kind,
    metadata: {
      name,
      namespace,
      labels: { ...metadata?.labels, [instanceSetLabel]: setName, [templateHashLabel]: hashTemplate(set) },
      ownerReferences: [{ apiVersion, kind, name: setName, uid, controller: true, blockOwnerDeletion: true }],
    },
    spec, // admission has checked it against the schema of Instances
  };
}

/** Another hash costs every instance its disk: the order of keys must not count, and this must never change. */
export function hashTemplate({ spec: { template } }: InstanceSet): string {
  const text = JSON.stringify([template.metadata?.labels ?? {}, template.spec], (_key, value: unknown) =>
    isJsonObject(value)
      ? Object.fromEntries(Object.entries(value).toSorted(([a], [b]) => compareText(a, b)))
      : value,
  );
  return sha256Hex(text).slice(0, 10);
}

export function findOwningSet({ metadata }: Instance): OwnerReference | undefined {
  return metadata.ownerReferences?.find(
    ({ kind, controller }) => kind === instanceSets.kind && controller === true,
  );
}
