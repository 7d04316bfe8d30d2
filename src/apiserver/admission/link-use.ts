import { isDeepStrictEqual } from 'node:util';
import { temporaryLabel } from '../../api/capture/build-capture.ts';
import { parseSchedule, ScheduleError } from '../../api/formats/schedule.ts';
import type { Replicator } from '../../api/generated/replicator.ts';
import { clusterLinks, replicators, snapshots, transfers } from '../../api/generated/resources.ts';
import type { Snapshot } from '../../api/generated/snapshot.ts';
import type { Transfer } from '../../api/generated/transfer.ts';
import { linkOfUser } from '../../api/link/link.ts';
import { transferLabel, transferUser } from '../../api/link/replica.ts';
import { musterGroup } from '../../api/meta.ts';
import { requirePermission } from '../authz/authorizer.ts';
import { metadataOf, withMetadata } from '../registry/metadata-of.ts';
import { fieldCause, invalidObject } from '../schema/field-cause.ts';
import type { AdmissionRequest, AdmissionRule, AdmissionResult, WriteDeps } from './admission-rule.ts';
import { viewStore } from './store-view.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import { checkDisksMayLeaveNamespace } from './restriction.ts';

/** On a Snapshot that a linked cluster created: the name of the link. */
const takenForAnnotation = 'muster.dev/taken-for';

/**
 * Requests over a link use the link's identity, so they require the verb `use` on the link, plus the permissions to do the
 * local half manually. `use` must be granted cluster-wide, so a tenant with "*" in a namespace cannot grant it to
 * themselves.
 */
export const admitLinkUse: AdmissionRule = (request, deps) => {
  const { kind, object, stored, subresource } = request;
  if (kind.served.group !== musterGroup || object === undefined || subresource !== undefined)
    return undefined;
  const { plural } = kind.served;
  if (plural === snapshots.plural) return stored === undefined ? admitFetch(request, deps) : undefined;
  if (plural !== transfers.plural && plural !== replicators.plural) return undefined;
  if (isDeepStrictEqual(object['spec'], stored?.['spec'])) return undefined;
  if (plural === transfers.plural) admitTransfer(request, deps);
  else admitReplicator(request, deps);
  return undefined;
};

/**
 * A linked cluster with read-only access may create and delete only the plain snapshots that it needs for fetching. Other
 * snapshot writes would let it supply a disk, replace a snapshot that a user relies on, or delete one.
 */
export const admitLinkSnapshot: AdmissionRule = (request, deps) => {
  const { operation, kind, user, object, stored } = request;
  const link = linkOfUser(user.name);
  if (link === undefined || kind.served.group !== musterGroup || kind.served.plural !== snapshots.plural)
    return undefined;
  if (operation === 'delete' && metadataOf(stored ?? {}).annotations?.[takenForAnnotation] !== link)
    checkRights(request, deps, toGiveAway);
  if (operation !== 'create' || object === undefined) return undefined;
  if (!isForFetching(object as unknown as Snapshot)) checkRights(request, deps, onDisks('patch')); // validated before admission
  const metadata = metadataOf(object);
  const annotations = { ...metadata.annotations, [takenForAnnotation]: link };
  // `admitTemporarySnapshot` limits how many keep this label.
  const marks = isOfTransferPass(metadata) && { labels: { ...metadata.labels, [temporaryLabel]: 'true' } };
  return { object: withMetadata(object, { ...metadata, annotations, ...marks }) };
};

function isOfTransferPass({ name, labels = {} }: Snapshot['metadata']): boolean {
  return /\.transfer-[0-9a-f]{12}(-final)?$/.test(name) && transferLabel in labels;
}

function isForFetching({ metadata, spec }: Snapshot): boolean {
  const { labels = {}, annotations = {}, finalizers = [], ownerReferences = [] } = metadata;
  return (
    isOfTransferPass(metadata) &&
    isDeepStrictEqual(Object.keys(labels), [transferLabel]) &&
    Object.keys(annotations).length + finalizers.length + ownerReferences.length === 0 &&
    Object.keys(spec).every((key) => ['of', 'expiresAt', 'group'].includes(key))
  );
}

function admitFetch(request: AdmissionRequest, deps: WriteDeps): AdmissionResult | undefined {
  const { object, user, kind, place } = request;
  const { spec } = object as unknown as Snapshot; // validated before admission
  if (spec.from === undefined) return undefined;
  const cluster = linkOfUser(user.name);
  if (spec.from.namespace !== undefined) {
    if (cluster !== undefined || spec.from.cluster !== undefined)
      throw forbiddenWrite(kind, place.name, 'spec.from.namespace cannot be used with a linked cluster');
    // The transfer user is exempt, because a restore of the cluster's backup recreates such snapshots.
    if (user.name !== transferUser)
      requirePermission(deps.authorizer, user, {
        verb: 'get',
        group: musterGroup,
        resource: snapshots.plural,
        subresource: 'content',
      });
    return undefined;
  }
  // Set the link's name here: the other cluster does not know it, and must not reach a third cluster through this field.
  if (cluster !== undefined)
    return { object: { ...object, spec: { ...spec, from: { ...spec.from, cluster } } } };
  if (spec.from.cluster === undefined)
    throw invalidObject(kind.served, place.name, [
      fieldCause.required('spec.from.cluster', 'specify a ClusterLink'),
    ]);
  if (user.name !== transferUser) checkUse(request, deps, spec.from.cluster);
  return undefined;
}

function admitTransfer(request: AdmissionRequest, deps: WriteDeps): void {
  const { from, to, targetNamespace, mode } = (request.object as unknown as Transfer).spec; // validated before admission
  if (targetNamespace === undefined) checkUse(request, deps, from ?? to ?? '');
  else {
    checkRights({ ...request, place: { ...request.place, namespace: targetNamespace } }, deps, toReceive);
    if (targetNamespace !== request.place.namespace) checkDisksMayLeaveNamespace(request, deps);
  }
  checkRights(request, deps, from === undefined ? toSend : toReceive);
  if (from === undefined && mode === 'Move') checkRights(request, deps, toGiveAway);
}

function admitReplicator(request: AdmissionRequest, deps: WriteDeps): void {
  const { kind, place, object } = request;
  const { cluster, schedule = '', config = {} } = (object as unknown as Replicator).spec; // validated before admission
  checkUse(request, deps, cluster);
  checkRights(request, deps, [...toSend, ...toReceive]);
  const refuse = (field: string, value: string, problem: string): Error =>
    invalidObject(kind.served, place.name, [fieldCause.invalid(`spec.${field}`, value, problem)]);
  const other = viewStore(deps.store)
    .list(replicators, place.namespace)
    .find(({ metadata, spec }) => spec.cluster === cluster && metadata.name !== place.name);
  if (other !== undefined)
    throw refuse(
      'cluster',
      cluster,
      `replicator ${other.metadata.name} in this namespace already uses that link`,
    );
  const key = Object.keys(config).find((one) => !one.startsWith('user.'));
  if (key !== undefined) throw refuse('config', key, 'each key must start with "user."');
  try {
    parseSchedule(schedule, '');
  } catch (error) {
    throw error instanceof ScheduleError ? refuse('schedule', schedule, error.message) : error;
  }
}

type Right = readonly [verb: string, resource: string, subresource?: string];

const onDisks = (...verbs: readonly string[]): readonly Right[] =>
  verbs.flatMap((verb) => ['instances', 'storagevolumes'].map((resource) => [verb, resource] as const));
const toSend: readonly Right[] = [
  ...onDisks('get'),
  ['get', 'snapshots', 'content'],
  ['get', 'networkacls'],
  ['get', 'networkaddresssets'],
];
const toReceive: readonly Right[] = [
  ...onDisks('create', 'patch'),
  ...['profiles', 'networkacls', 'networkaddresssets'].map((resource) => ['create', resource] as const),
];
const toGiveAway = onDisks('delete');

function checkUse({ user }: AdmissionRequest, { authorizer }: WriteDeps, name: string): void {
  requirePermission(authorizer, user, {
    verb: 'use',
    group: musterGroup,
    resource: clusterLinks.plural,
    name,
  });
}

function checkRights(
  { user, place: { namespace = '' } }: AdmissionRequest,
  { authorizer }: WriteDeps,
  rights: readonly Right[],
): void {
  for (const [verb, resource, subresource] of rights) {
    const part = subresource === undefined ? {} : { subresource };
    requirePermission(authorizer, user, { verb, group: musterGroup, resource, namespace, ...part });
  }
}
