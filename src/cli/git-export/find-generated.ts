import { configMaps, customResourceDefinitions, namespaces, secrets } from '../../api/builtin.ts';
import { drillLabel } from '../../api/cluster/drill.ts';
import { clusterLinks, images, instanceSets, storageVolumes } from '../../api/generated/resources.ts';
import { instanceSetLabel } from '../../api/instance/set-marks.ts';
import { readReplicaState, replicaOfAnnotation } from '../../api/link/replica.ts';
import { musterApiVersion, musterGroup, type KubernetesObject, type OwnerReference } from '../../api/meta.ts';
import { managedByLabel, managedByMuster, systemNamespace } from '../../api/names.ts';
import { ovnAuthoritySecret } from '../../api/network/ovn.ts';
import { keyInNamespaceOf, keyOf } from '../../api/resource.ts';
import { originalOfSharedCopy } from '../../api/sharing.ts';
import { cephKeysSecret } from '../../api/storage/ceph.ts';
import { exportedAnnotation } from '../../api/storage/snapshot-content.ts';
import { renewedCaConfigMapRef } from '../../membership/client/authority-certificate.ts';
import { joinTokenSecretType } from '../../membership/client/join-token-secret.ts';
import { isKind, omittedKinds } from './kind-rules.ts';

const tokenTypes: ReadonlySet<unknown> = new Set([
  joinTokenSecretType,
  'kubernetes.io/service-account-token',
]);
const ownSecrets: ReadonlySet<string> = new Set([
  'acme-account',
  'acme-certificate',
  cephKeysSecret,
  ovnAuthoritySecret,
]);

/** Returns a test for the objects that the cluster creates by itself, or is deleting. `all` are the cluster's objects. */
export function createGeneratedFinder(
  all: readonly KubernetesObject[],
): (object: KubernetesObject) => boolean {
  const spaces = new Map(all.filter((one) => isKind(one, namespaces)).map((one) => [one.metadata.name, one]));
  const sets = new Set(all.filter((one) => isKind(one, instanceSets)).map(keyOf));
  return (object) => {
    const { namespace = '', labels = {}, annotations = {} } = object.metadata;
    const space = spaces.get(namespace);
    if (isTemporary(object) || (space !== undefined && isTemporary(space))) return true;
    if (object.metadata.ownerReferences?.some(isCreator) === true) return true;
    if (originalOfSharedCopy(object) !== undefined) return true;
    const isReplica = replicaOfAnnotation in annotations || `${musterGroup}/carried` in annotations;
    if (isReplica && readReplicaState(space).mode === 'standby') return true;
    if (isKind(object, storageVolumes))
      return sets.has(keyInNamespaceOf(object, labels[instanceSetLabel] ?? ''));
    if (isKind(object, images)) return exportedAnnotation in annotations || `${musterGroup}/backup` in labels;
    if (isKind(object, customResourceDefinitions)) return object.spec.group === musterGroup;
    return isOwnRecord(object);
  };
}

function isTemporary({ metadata: { deletionTimestamp, labels = {} } }: KubernetesObject): boolean {
  return deletionTimestamp !== undefined || drillLabel in labels;
}

/** Other owners only limit the lifetime of what a user has created, such as the key of a BackupSchedule. */
function isCreator({ apiVersion, kind, controller }: OwnerReference): boolean {
  if (controller === true) return true;
  return apiVersion === musterApiVersion && (kind === clusterLinks.kind || omittedKinds.has(kind));
}

function isOwnRecord(object: KubernetesObject): boolean {
  const { name, namespace, labels = {} } = object.metadata;
  if (isKind(object, secrets) && tokenTypes.has(object.type)) return true;
  if (namespace !== systemNamespace) return false;
  if (labels[managedByLabel] === managedByMuster) return true;
  if (isKind(object, secrets)) return ownSecrets.has(name);
  return (
    isKind(object, configMaps) &&
    (name === renewedCaConfigMapRef.name || `${musterGroup}/made-host` in labels)
  );
}
