import type { InstanceSpec } from '../../api/generated/instance.ts';
import type { Operation } from '../../api/generated/operation.ts';
import { instances, members, operations, snapshots, transfers } from '../../api/generated/resources.ts';
import { withoutOneShotRequests } from '../../api/instance/without-one-shot-requests.ts';
import { musterApiVersion, type KubernetesObject } from '../../api/meta.ts';
import { compromisedAnnotation, forceRemovalAnnotation, renameAnnotation } from '../../api/names.ts';
import type { Resource } from '../../api/resource.ts';
import { snapshotSources } from '../../api/storage/snapshot-source.ts';
import type { Transfer } from '../../api/generated/transfer.ts';
import { asText, valueAt, type JsonObject } from '../../base/json-object.ts';
import { metadataOf } from '../registry/metadata-of.ts';

/** A write by which a user asks Muster to delete an object. */
export interface DeletingRequest {
  /** The object that is deleted, in the namespace of the write. Absent if that is the written one. */
  readonly target?: { readonly resource: Resource<KubernetesObject>; readonly name: string };
  /** The edit of the manifests that has the same effect, if that is not just to remove the object. */
  readonly edit?: string;
  /** The object that replaces it. The manifest has to get its spec, too. */
  readonly buildSuccessor?: (former: JsonObject) => JsonObject;
}

export function findDeletingRequest(
  stored: JsonObject | undefined,
  object: JsonObject,
): DeletingRequest | undefined {
  if (object['apiVersion'] !== musterApiVersion) return undefined;
  if (stored === undefined) return findInNewObject(object);
  const added = (...path: string[]): unknown => {
    const value = valueAt(object, path);
    return value === valueAt(stored, path) ? undefined : value;
  };
  const marked = (key: string): unknown => added('metadata', 'annotations', key);
  // A forced removal annotates first, and the annotation must not stay behind if the deletion is refused.
  if (marked(forceRemovalAnnotation) === 'true' || marked(compromisedAnnotation) === 'true') return {};
  if (object['kind'] !== members.kind) return undefined;
  if (added('spec', 'evacuation', 'remove') === true)
    return {
      edit: 'set spec.evacuated: true and spec.evacuation.remove: true, and remove the object once it is gone',
    };
  const name = asText(marked(renameAnnotation));
  if (name === '') return undefined;
  return {
    edit: `add the annotation ${renameAnnotation}: ${name}, and replace it by that name once the member has it`,
  };
}

function findInNewObject(object: JsonObject): DeletingRequest | undefined {
  const edit = `set metadata.name: ${metadataOf(object).name}`;
  const [former = '', replaced = ''] = ['renamedFrom', 'replaces'].map((field) =>
    asText(valueAt(object, ['spec', field])),
  );
  if (object['kind'] === instances.kind && former !== '')
    return { target: { resource: instances, name: former }, edit, buildSuccessor: () => object };
  if (object['kind'] === operations.kind) return findInOperation(object);
  if (object['kind'] === snapshots.kind && replaced !== '')
    return {
      target: { resource: snapshots, name: replaced },
      edit: `${edit} and set spec.replaces: "${replaced}"`,
    };
  if (object['kind'] !== transfers.kind) return undefined;
  const { apiVersion, kind, metadata, spec } = object as unknown as Transfer; // validated before admission
  if (spec.mode !== 'Move' || spec.from !== undefined) return undefined;
  const manifest = JSON.stringify({ apiVersion, kind, metadata: { name: metadata.name }, spec });
  return {
    target: { resource: snapshotSources[spec.of.kind], name: spec.of.name },
    edit: `add ${manifest}, and once it has completed, remove it and declare the object where it is then`,
  };
}

function findInOperation(object: JsonObject): DeletingRequest | undefined {
  const { action, of, to } = (object as unknown as Operation).spec; // validated before admission
  if (action !== 'Rename') return undefined;
  return {
    target: { resource: instances, name: of.name },
    edit: `set metadata.name: ${to?.name ?? ''}`,
    buildSuccessor: (former) => ({
      spec: { ...withoutOneShotRequests(former['spec'] as InstanceSpec), renamedFrom: of.name }, // validated when written
    }),
  };
}
