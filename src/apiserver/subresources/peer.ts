import { randomUUID } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { apiError } from '../../api/api-error.ts';
import { setCondition } from '../../api/conditions.ts';
import type { Member } from '../../api/generated/member.ts';
import { findNameProblem } from '../../api/cluster/member-name.ts';
import { renameAnnotation } from '../../api/names.ts';
import type { Peer } from '../../consensus/membership/membership.ts';
import { decodePeer, encodePeer, peersPrefix } from '../../consensus/membership/peer-entry.ts';
import type { WriteDeps } from '../admission/admission-rule.ts';
import { buildTombstoneWrite } from '../declared/tombstones.ts';
import { decodePatchBody } from '../decode/decode-body.ts';
import { headerOf } from '../http/exchange.ts';
import { readBody } from '../http/request-body.ts';
import { type Write, commitWrite } from '../registry/commit-write.ts';
import { WriteConflict, withFreshState } from '../registry/fresh-state.ts';
import { metadataOf } from '../registry/metadata-of.ts';
import { withRevision } from '../registry/object-codec.ts';
import { conflict, forbiddenWrite, notFound, resourceDetails } from '../registry/refusals.ts';
import { storageKey } from '../registry/storage-key.ts';
import type { JsonObject } from '../../base/json-object.ts';
import { choosePatcher } from '../verbs/write/choose-patcher.ts';
import { requireStoredObject, namespacedNameOf } from '../verbs/object-place.ts';
import type { ObjectResult, ResourceContext } from '../verbs/resource-context.ts';
import { parseWriteOptions } from '../verbs/write/write-options.ts';

/**
 * Changes the name and address by which the other members know a member, as requested on its Member. A rename also replaces
 * the Member in the same write. Both names then stay reserved until a patch removes `formerName`.
 */
export async function patchPeerNameAndAddress(
  deps: WriteDeps,
  context: ResourceContext,
): Promise<ObjectResult> {
  const { exchange, kind, term } = context;
  const { store, clock } = deps;
  const { isDryRun } = parseWriteOptions(exchange.url.searchParams, 'PatchOptions');
  const contentType = headerOf(exchange.request, 'content-type') ?? '';
  const patcher = choosePatcher(contentType, { isStrategic: false });
  const { value: patch } = decodePatchBody(await readBody(exchange));
  const { name } = namespacedNameOf(context);
  return withFreshState(store, exchange.signal, async () => {
    const { entry, stored: member } = requireStoredObject(deps, kind, { name });
    const record = store.range(peersPrefix).entries.find(({ value }) => decodePeer(value).name === name);
    if (record === undefined) throw notFound(kind, name);
    const peer = decodePeer(record.value);
    const next = readPatched(peer, patcher({ ...peer }, patch));
    const operation = { kind: 'put', key: record.key, value: encodePeer(next) } as const;
    const conditions = [{ key: record.key, revision: record.revision }];
    let write: Write = { operation, conditions, isDryRun, ...(term === undefined ? {} : { term }) };
    let object = member;
    if (next.address !== peer.address) checkAddress(context, member, next);
    if (next.name !== peer.name) {
      checkName(deps, context, next);
      object = renameMember(member, next.name, clock.now());
      const key = storageKey(kind.prefix, { name: next.name });
      const companions = [
        { kind: 'delete', key: entry.key },
        { kind: 'put', key, value: kind.codec.encode(object) },
      ] as const;
      const { revision } = entry;
      const tombstone = buildTombstoneWrite(deps, kind, [member], {
        cause: 'Renamed',
        successor: next.name,
      });
      write = {
        ...write,
        companions: [...companions, ...tombstone.companions],
        conditions: [
          ...conditions,
          { key: entry.key, revision },
          { key, revision: 0 },
          ...tombstone.conditions,
        ],
      };
    }
    const result = await commitWrite(deps, write, exchange.signal);
    if (result.kind === 'conflict') throw new WriteConflict(conflict(kind, name));
    const isNew = result.kind === 'written' && object !== member;
    return { kind: 'object', code: 200, object: isNew ? withRevision(object, result.revision) : object };
  });
}

/** Returns the patched peer. Only this function sets `formerName`. */
function readPatched(peer: Peer, patched: JsonObject): Peer {
  const { name, address, formerName, ...fixed } = patched;
  const { name: present, address: _address, formerName: former, ...rest } = peer;
  const isKept = formerName === former || formerName === undefined;
  if (typeof name !== 'string' || typeof address !== 'string' || !isKept || !isDeepStrictEqual(fixed, rest)) {
    throw apiError('BadRequest', 'a patch of a peer may only set name and address, and remove formerName');
  }
  const next = { ...rest, name, address };
  if (name === present)
    return formerName === undefined || former === undefined ? next : { ...next, formerName: former };
  if (former === undefined) return { ...next, formerName: present };
  throw apiError(
    'Conflict',
    `member ${present} is being renamed: some objects still refer to it as ${former}`,
  );
}

/** Only the member itself may change its address, because only it knows that it is already listening there. */
function checkAddress(context: ResourceContext, member: JsonObject, { address }: Peer): void {
  checkIsItself(context);
  const { spec } = member as unknown as Member; // the Member was validated when stored
  if (spec.address === address) return;
  throw conflict(context.kind, context.info.name ?? '', `its spec now has the address ${spec.address}`);
}

/**
 * Only the member itself may change its name. It must first stop its work under the old name, or it would treat its
 * instances as another member's.
 */
function checkName({ store }: WriteDeps, context: ResourceContext, { name }: Peer): void {
  checkIsItself(context);
  const { kind } = context;
  const problem = findNameProblem(name);
  if (problem !== undefined) throw apiError('BadRequest', problem);
  const peers = store.range(peersPrefix).entries.map(({ value }) => decodePeer(value));
  const isTaken =
    store.get(storageKey(kind.prefix, { name })) !== undefined ||
    peers.some((peer) => peer.name === name || peer.formerName === name);
  if (!isTaken) return;
  const message = `the cluster already has a member named ${name}`;
  throw apiError('AlreadyExists', message, resourceDetails(kind.served, name));
}

function checkIsItself({ kind, info: { name = '' }, user }: ResourceContext): void {
  if (user.name === `system:controller:${name}`) return;
  const problem =
    'only the member itself changes its name and address; request a change in spec.address or the ' +
    `annotation ${renameAnnotation}`;
  throw forbiddenWrite(kind, name, problem);
}

/** The renamed Member is a new object with a new uid, but keeps its creation time. */
function renameMember(member: JsonObject, name: string, nowMs: number): JsonObject {
  const { annotations = {}, ...metadata } = metadataOf(member);
  const { [renameAnnotation]: _desired, ...kept } = annotations;
  const status = structuredClone(member['status'] ?? {}) as NonNullable<Member['status']>; // the status of a stored Member
  // The outcome is unknown until the member has restarted under the new name.
  const message = `renamed from ${metadata.name}; restarting under the new name`;
  setCondition(status, { type: 'Renamed', status: 'Unknown', reason: 'Restarting', message }, nowMs);
  const given = Object.keys(kept).length === 0 ? {} : { annotations: kept };
  return { ...member, metadata: { ...metadata, ...given, name, uid: randomUUID() }, status };
}
