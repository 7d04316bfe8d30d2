import { directoryManager, gitManager } from '../../api/declared/declaring-managers.ts';
import { awaitsReplicaCause } from '../../api/declared/refusals.ts';
import { wantsRunning } from '../../api/defaults.ts';
import { findFailoverTarget } from '../../api/link/failover.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { clusterLinks, instances, storageVolumes } from '../../api/generated/resources.ts';
import { linkOfUser } from '../../api/link/link.ts';
import { musterGroup, type KubernetesObject } from '../../api/meta.ts';
import {
  readReplicaState,
  replicaModeLabel,
  replicatedAtAnnotation,
  standbySinceAnnotation,
  transferUser,
  type ReplicaMode,
} from '../../api/link/replica.ts';
import { formatMicroTime } from '../../api/formats/timestamp.ts';
import { requirePermission } from '../authz/authorizer.ts';
import { isInStandby } from '../declared/record.ts';
import { snapshotPrefix } from '../quota/prefixes.ts';
import { metadataOf, withMetadata } from '../registry/metadata-of.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import { namespacePrefix } from '../registry/storage-key.ts';
import { fieldCause, invalidObject } from '../schema/field-cause.ts';
import type { JsonObject } from '../../base/json-object.ts';
import type { AdmissionRequest, AdmissionRule } from './admission-rule.ts';
import { decodeEntryCached, viewStore } from './store-view.ts';

/**
 * Stamps each demotion. The stamp distinguishes a replica from an object that has run since, without comparing two
 * clusters' clocks.
 */
export const admitReplicaMode: AdmissionRule = (request, { clock }) => {
  const { kind, object, stored, subresource } = request;
  if (kind.prefix !== namespacePrefix || object === undefined || subresource !== undefined) return undefined;
  const metadata = metadataOf(object);
  const mode = requireMode(request, object);
  const { [standbySinceAnnotation]: said, ...others } = metadata.annotations ?? {};
  const before = readReplicaState(stored && asObject(stored)).since;
  const since = mode === 'standby' ? (before ?? formatMicroTime(clock.now())) : undefined;
  if (since === said) return undefined;
  const annotations = since === undefined ? others : { ...others, [standbySinceAnnotation]: since };
  return { object: withMetadata(object, { ...metadata, annotations }) };
};

/**
 * Naming a failover target lets that cluster power off every member of this one, so a namespace-level permission is not
 * enough.
 */
export const admitFailoverTarget: AdmissionRule = ({ kind, object, stored, user }, { authorizer }) => {
  if (kind.prefix !== namespacePrefix) return undefined;
  const [before, name] = [stored, object].map((one) => findFailoverTarget(one && asObject(one)));
  if (name !== undefined && name !== before)
    requirePermission(authorizer, user, {
      verb: 'patch',
      group: musterGroup,
      resource: clusterLinks.plural,
      name,
    });
  return undefined;
};

function requireMode({ kind, place }: AdmissionRequest, object: JsonObject): ReplicaMode | undefined {
  const word = metadataOf(object).labels?.[replicaModeLabel];
  const { mode } = readReplicaState(asObject(object));
  if (word !== mode) {
    const cause = fieldCause.invalid(
      `metadata.labels[${replicaModeLabel}]`,
      word ?? '',
      'must be leader or standby',
    );
    throw invalidObject(kind.served, place.name, [cause]);
  }

  return mode;
}

const awaitsReplica = {
  reason: awaitsReplicaCause,
  message: 'its namespace is a standby, so it is created by replication, or after a promotion',
};

/** The Snapshot of a directory that two sites share is taken on the primary, and replicated with its disk. */
export const admitReplicatedSnapshot: AdmissionRule = (
  { operation, kind, place, object, declaredBy },
  { store },
) => {
  const isSynced = declaredBy === gitManager || declaredBy === directoryManager;
  if (operation !== 'create' || !isSynced || kind.prefix !== snapshotPrefix || object === undefined)
    return undefined;
  if (isInStandby(viewStore(store), object))
    throw forbiddenWrite(kind, place.name, awaitsReplica.message, awaitsReplica);
  return undefined;
};

/**
 * A standby namespace accepts new instances and volumes only from its link. Replicas are written only to a standby
 * namespace.
 */
export const admitReplica: AdmissionRule = (request, { store }) => {
  const { kind, place, object, subresource } = request;
  const { group, plural } = kind.served;
  if (group !== musterGroup || (plural !== instances.plural && plural !== storageVolumes.plural))
    return undefined;
  const entry = store.get(namespacePrefix + (place.namespace ?? ''));
  if (object === undefined || subresource !== undefined || entry === undefined) return undefined;
  const isReplication = isReplicating(request, object);
  const namespace = decodeEntryCached(entry) as KubernetesObject; // validated when written
  const problem = isReplication ? evaluateReplication(request, namespace) : evaluateOther(request, namespace);
  const cause =
    problem !== undefined && !isReplication && request.stored === undefined ? awaitsReplica : undefined;
  if (problem !== undefined) throw forbiddenWrite(kind, place.name, problem, cause);
  // The precondition orders this write strictly before or after a concurrent promotion.
  return isReplication ? { conditions: [{ key: entry.key, revision: entry.revision }] } : undefined;
};

function isReplicating({ user, stored }: AdmissionRequest, object: JsonObject): boolean {
  if (user.name !== transferUser && linkOfUser(user.name) === undefined) return false;
  const [before, after] = [stored, object].map((one) => (one && metadataOf(one).annotations) ?? {});
  return [standbySinceAnnotation, replicatedAtAnnotation].some((key) => before?.[key] !== after?.[key]);
}

function evaluateReplication(
  { user, object = {} }: AdmissionRequest,
  namespace: KubernetesObject,
): string | undefined {
  const { cluster, since } = readReplicaState(namespace);
  const { name } = namespace.metadata;
  if (since === undefined || metadataOf(object).annotations?.[standbySinceAnnotation] !== since)
    return `namespace ${name} has been promoted, and no longer accepts this replica`;
  return user.name === transferUser || linkOfUser(user.name) === cluster
    ? undefined
    : `namespace ${name} accepts replicas only from the link in its replica.cluster`;
}

function evaluateOther(
  { user, kind, object, stored, declaredBy }: AdmissionRequest,
  namespace: KubernetesObject,
): string | undefined {
  if (readReplicaState(namespace).mode !== 'standby') return undefined;
  const { name } = namespace.metadata;
  if (stored === undefined)
    return `namespace ${name} is a standby, and accepts new instances and volumes only from its replicator`;
  if (kind.served.plural !== instances.plural) return undefined;
  const [before, after] = [stored, object].map((one) => (one as unknown as Instance).spec.running); // validated before admission
  // A manifest that both sites share may start the original. Its replica stays stopped all the same.
  const isPerson =
    declaredBy === undefined && user.name !== transferUser && linkOfUser(user.name) === undefined;
  return isPerson && !wantsRunning({ running: before }) && wantsRunning({ running: after })
    ? `namespace ${name} is a standby, so its instances cannot start; "muster project promote-replica ${name}" makes it the leader`
    : undefined;
}

function asObject(object: JsonObject): KubernetesObject {
  return object as unknown as KubernetesObject; // validated before admission
}
