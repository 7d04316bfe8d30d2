import { isDeepStrictEqual } from 'node:util';
import { membersGroup } from '../../api/names.ts';
import { mayEnterPhase } from '../../api/placement/move-phases.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import { type JsonObject, asObject, isJsonObject, valueAt } from '../../base/json-object.ts';
import type { AdmissionRule } from './admission-rule.ts';

const musterGroup = 'muster.dev';
const userPrefix = 'system:member:';

/** Returns why the member may not make this change, or undefined if it may. */
type RestrictionContext = (member: string, stored: JsonObject, object: JsonObject) => string | undefined;

/**
 * Limits a member's certificate to writing what belongs to that member, like Kubernetes' NodeRestriction. Roles decide
 * which kinds a member may write. This rule decides which objects, and which parts of objects that all members share.
 */
export const admitMemberScope: AdmissionRule = (request) => {
  const { user, kind, place, object, stored, subresource } = request;
  if (!user.groups.includes(membersGroup) || kind.served.group !== musterGroup) return undefined;
  // `admitTrashItem` decides for that kind.
  if (kind.served.plural === 'trashitems') return undefined;
  const member = user.name.slice(userPrefix.length);
  const evaluate = judges.get(`${kind.served.plural}/${subresource ?? ''}`);
  const isUpdate = request.operation === 'update' && object !== undefined && stored !== undefined;
  const problem =
    evaluate === undefined || !isUpdate
      ? 'a member may write only its own parts of an object'
      : evaluate(member, stored, object);
  if (problem === undefined) return undefined;
  throw forbiddenWrite(kind, place.name, `User "${user.name}" may not change it: ${problem}`);
};

const judges: ReadonlyMap<string, RestrictionContext> = new Map([
  ['cephclusters/status', evaluateKeeper],
  ['members/status', evaluateMember],
  ['instances/', evaluateFinalizers],
  ['instances/status', evaluateInstance],
  ['snapshots/', evaluateFinalizers],
  ['snapshots/status', evaluatePlaced],
  ['images/status', evaluateImage],
  ['networkforwards/status', evaluateAcknowledgement],
  ['networks/status', evaluateParts],
  ['networkzones/status', evaluateParts],
  ['storagepools/status', evaluateParts],
  ['storagevolumes/', evaluateFinalizers],
  ['storagevolumes/status', evaluateVolume],
]);

function evaluateMember(member: string, stored: JsonObject): string | undefined {
  const name = valueAt(stored, ['metadata', 'name']);
  return name === member ? undefined : 'it belongs to another member';
}

function evaluateKeeper(member: string, stored: JsonObject, object: JsonObject): string | undefined {
  const { report: _before, ...before } = asObject(stored['status']);
  const { report: _after, ...after } = asObject(object['status']);
  const isOwn = before['keeper'] === member && isDeepStrictEqual(before, after);
  return isOwn ? undefined : 'its keeper may write only status.report';
}

function evaluatePlaced(member: string, stored: JsonObject): string | undefined {
  const placedOn = valueAt(stored, ['status', 'member']);
  return placedOn === member ? undefined : `the ${nameOfKind(stored)} is not on member ${member}`;
}

function evaluateInstance(member: string, stored: JsonObject, object: JsonObject): string | undefined {
  const problem = evaluatePlaced(member, stored);
  if (
    problem === undefined ||
    [isFarewell, isStandbyReport, isSpareReport].some((isSo) => isSo(member, stored, object))
  )
    return undefined;
  if (valueAt(stored, ['status', 'move', 'to']) !== member) return problem;
  const before = splitProgress(stored);
  const after = splitProgress(object);
  const isOwn =
    mayEnterPhase('target', before.phase, after.phase) && isDeepStrictEqual(before.rest, after.rest);
  return isOwn ? undefined : 'the target of a move may report only the progress of its copy';
}

function evaluateVolume(member: string, stored: JsonObject, object: JsonObject): string | undefined {
  const problem = evaluatePlaced(member, stored);
  if (problem === undefined || valueAt(stored, ['status', 'move', 'to']) !== member) return problem;
  const before = splitProgress(stored);
  const after = splitProgress(object);
  const isOwn =
    before.phase === 'Copying' &&
    (after.phase === 'Copied' || after.phase === 'Failed') &&
    isDeepStrictEqual(before.rest, after.rest);
  return isOwn ? undefined : 'the target of a move may report only the result of its copy';
}

/** The source ends the move of an instance that is being deleted. */
function isFarewell(member: string, stored: JsonObject, object: JsonObject): boolean {
  const { move, ...rest } = asObject(stored['status']);
  const isDeleted = valueAt(stored, ['metadata', 'deletionTimestamp']) !== undefined;
  return isDeleted && asObject(move)['from'] === member && isDeepStrictEqual(rest, object['status']);
}

/** The member that holds a standby copy reports on it, and clears `former` once it has its first copy. */
function isStandbyReport(member: string, stored: JsonObject, object: JsonObject): boolean {
  const [before, after] = [stored, object].map(({ status }) => {
    const {
      check: _check,
      copy: _copy,
      next: _next,
      former: _former,
      message: _message,
      progress: _progress,
      ...standby
    } = asObject(asObject(status)['standby']);
    return { ...asObject(status), standby };
  });
  const [was, is] = [stored, object].map((one) => valueAt(one, ['status', 'standby', 'former']));
  if (is !== undefined && !isDeepStrictEqual(was, is)) return false;
  if (!isDeepStrictEqual(before, after)) return false;
  return (
    before?.standby['member'] === member || (valueAt(was, ['member']) === member && isAudit(stored, object))
  );
}

/** The former member of a standby copy may only confirm or withdraw the copy that it still has. */
function isAudit(stored: JsonObject, object: JsonObject): boolean {
  const [before, after] = [stored, object].map((one) => {
    const { copy, next } = asObject(valueAt(one, ['status', 'standby']));
    return { next, copy: copy && { ...asObject(copy), seenAt: undefined } };
  });
  return isDeepStrictEqual(after, after?.copy === undefined ? { ...before, copy: undefined } : before);
}

/** The target of a move into a shared pool may claim an unclaimed spare disk, and the member that holds it may release it. */
function isSpareReport(member: string, stored: JsonObject, object: JsonObject): boolean {
  const { spareDisk: before, ...rest } = asObject(stored['status']);
  const { spareDisk: after, ...others } = asObject(object['status']);
  if (!isDeepStrictEqual(rest, others)) return false;
  if (before !== undefined) return after === undefined && asObject(before)['member'] === member;
  const { to, pool, phase } = asObject(rest['move']);
  return to === member && mayEnterPhase('target', phase, phase) && isDeepStrictEqual(after, { member, pool });
}

function splitProgress(object: JsonObject): { readonly phase: unknown; readonly rest: unknown } {
  const status = asObject(object['status']);
  const { phase, message: _message, byteProgress: _bytes, ...move } = asObject(status['move']);
  return { phase, rest: { ...status, move } };
}

function nameOfKind({ kind }: JsonObject): string {
  return String(kind).toLowerCase();
}

/** A host removes the finalizer to report that it has cleaned up the object. It may change nothing else. */
function evaluateFinalizers(member: string, stored: JsonObject, object: JsonObject): string | undefined {
  const problem = evaluatePlaced(member, stored);
  if (problem !== undefined) return problem;
  const same = isDeepStrictEqual(withoutFinalizers(stored), withoutFinalizers(object));
  return same ? undefined : `a member may change only the finalizers of ${nameOfKind(stored)}s`;
}

/** The importing member reports the image's properties. Other members report only the state of their own copy. */
function evaluateImage(member: string, stored: JsonObject, object: JsonObject): string | undefined {
  const importer = valueAt(stored, ['spec', 'source', 'member']) ?? valueAt(stored, ['status', 'importer']);
  if (importer !== member) return evaluateParts(member, stored, object);
  // A new version invalidates the other members' copies of the old one.
  const [before, after] = [stored, object].map((image) => valueAt(image, ['status', 'digest']));
  const isNewVersion = before !== undefined && before !== after && othersOf(member, object).length === 0;
  return isNewVersion ? undefined : evaluateEntries(member, stored, object);
}

function evaluateAcknowledgement(member: string, stored: JsonObject, object: JsonObject): string | undefined {
  const [before, after] = [stored, object].map(({ status }) => {
    const { [member]: _own, ...acknowledged } = asObject(asObject(status)['acknowledged']);
    return { ...asObject(status), acknowledged };
  });
  return isDeepStrictEqual(before, after)
    ? undefined
    : 'a member may change only its own entry of status.acknowledged';
}

function evaluateParts(member: string, stored: JsonObject, object: JsonObject): string | undefined {
  const { members: _before, ...before } = asObject(stored['status']);
  const { members: _after, ...after } = asObject(object['status']);
  if (!isDeepStrictEqual(before, after)) return 'a member may change only its own entry of status.members';
  return evaluateEntries(member, stored, object);
}

function evaluateEntries(member: string, stored: JsonObject, object: JsonObject): string | undefined {
  const same = isDeepStrictEqual(othersOf(member, stored), othersOf(member, object));
  return same ? undefined : 'a member may not change the entries of other members in status.members';
}

function othersOf(member: string, object: JsonObject): readonly unknown[] {
  const { members } = asObject(object['status']);
  return Array.isArray(members)
    ? members.filter((entry) => !isJsonObject(entry) || entry['name'] !== member)
    : [];
}

function withoutFinalizers({ metadata, ...rest }: JsonObject): JsonObject {
  if (!isJsonObject(metadata)) return rest;
  // The server maintains `managedFields` and `resourceVersion`, which differ while an update is being prepared.
  const { finalizers: _finalizers, managedFields: _fields, resourceVersion: _version, ...others } = metadata;
  return { ...rest, metadata: others };
}
