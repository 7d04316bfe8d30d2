import { configMaps, secrets, type Secret } from '../../api/builtin.ts';
import { networks } from '../../api/generated/resources.ts';
import type { Network } from '../../api/generated/network.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { findRemovalRule } from '../../api/removal/find-removal-rule.ts';
import { asObject, valueAt } from '../../base/json-object.ts';
import { gitFieldManager } from '../../manifests/git/find-drift.ts';
import { hasDisplacedSubnet } from '../../reconcilers/network/allocation.ts';

/** By kind: whether an object has the state that its kind may hold. The objects of other kinds always have it. */
const conditions: Readonly<Record<string, (object: KubernetesObject) => boolean>> = {
  [configMaps.kind]: hasForeignKeys,
  [secrets.kind]: (secret) => !isToken(secret) && hasForeignKeys(secret),
  [networks.kind]: (network) => hasDisplacedSubnet(network as Network), // its kind was checked
};

/** Returns what the object's manifest cannot bring back after a deletion, as a noun phrase. */
export function describeLoss(object: KubernetesObject): string | undefined {
  const rule = findRemovalRule(object);
  if (rule === undefined || rule.holds === 'access' || !('loss' in rule)) return undefined;
  return conditions[object.kind]?.(object) === false ? undefined : rule.loss;
}

/** Like `describeLoss`, for an object that is deleted with another, and that has no manifest. */
export function describeDependentLoss(object: KubernetesObject): string | undefined {
  if (findRemovalRule(object)?.holds === 'request') return undefined;
  // A controller recreates a Secret, but not the password that it had generated.
  const isSecret = object.apiVersion === secrets.apiVersion && object.kind === secrets.kind;
  return isSecret && !isToken(object) ? 'its values' : describeLoss(object);
}

function isToken({ type }: Secret): boolean {
  return type === 'kubernetes.io/service-account-token';
}

/** Whether a repository declares the object, and another writer has filled in a key, such as a password that is not in Git. */
function hasForeignKeys(object: KubernetesObject): boolean {
  const entry = object.metadata.managedFields?.find((one) => valueAt(one, ['manager']) === gitFieldManager);
  if (entry === undefined) return false;
  return ['data', 'binaryData'].some((field) =>
    Object.keys(asObject(valueAt(object, [field]))).some(
      (key) => valueAt(entry, ['fieldsV1', `f:${field}`, `f:${key}`]) === undefined,
    ),
  );
}
