import { isDeepStrictEqual } from 'node:util';
import { backupLabel } from '../../api/cluster/backup.ts';
import {
  images,
  instances,
  members,
  profiles,
  restrictions,
  snapshots,
} from '../../api/generated/resources.ts';
import type { Image } from '../../api/generated/image.ts';
import type { RestrictionSpec } from '../../api/generated/restriction.ts';
import { musterGroup, type KubernetesObject } from '../../api/meta.ts';
import { controllersGroup, membersGroup, restrictionName } from '../../api/names.ts';
import {
  findViolations,
  isRestrictedKind,
  describeViolation,
  type RestrictionContext,
  type Violation,
} from '../../api/access/restriction.ts';
import { standbyLabel } from '../../api/storage/snapshot-names.ts';
import type { User } from '../authn/user.ts';
import { instanceSetPrefix, restrictionPrefix } from '../quota/prefixes.ts';
import { describeContact } from '../quota/describe-contact.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import { storageKey } from '../registry/storage-key.ts';
import { type JsonObject, valueAt } from '../../base/json-object.ts';
import type { ResourceContext } from '../verbs/resource-context.ts';
import type { AdmissionRequest, AdmissionRule, WriteDeps } from './admission-rule.ts';
import { viewStore } from './store-view.ts';
import { isContentOnMember, isRelayed } from './upload-member.ts';

const maxReported = 5;

/**
 * Rejects the Restriction violations that a write adds. Existing ones are tolerated, or an object that predates a stricter
 * Restriction could be neither stopped nor fixed step by step.
 */
export const admitRestriction: AdmissionRule = (request, deps) => {
  const { kind, place, object, stored } = request;
  const { namespace } = place;
  if (kind.served.group !== musterGroup || !isRestrictedKind(kind.served.kind)) return undefined;
  if (object === undefined || namespace === undefined) return undefined;
  if (isDeepStrictEqual(stored?.['spec'], object['spec'])) return undefined;
  const key = keyIn(namespace);
  // Set the precondition even without a Restriction, so that one just created through another member also applies.
  const admitted = { conditions: [{ key, revision: deps.store.get(key)?.revision ?? 0 }] };
  const evaluate = readRestrictionContext(deps, namespace);
  if (evaluate === undefined) return admitted;
  const added = findAdded(request, object, evaluate);
  const refused = added.filter((found) => !isExcused(found, request, deps));
  if (refused.length === 0) return admitted;
  throw forbiddenWrite(kind, place.name, describeRefusal(refused, evaluate.allowed, namespace, deps));
};

function findAdded(
  request: AdmissionRequest,
  object: JsonObject,
  evaluate: RestrictionContext,
): readonly Violation[] {
  const { kind, stored } = request;
  const find = (one: JsonObject): readonly Violation[] =>
    findViolations({ ...one, kind: kind.served.kind } as unknown as KubernetesObject, evaluate); // validated before admission
  const known = Map.groupBy(
    stored === undefined || isNewTemplate(request) ? [] : find(stored),
    ({ asked }) => asked,
  );
  return find(object).filter(
    (found) => known.get(found.asked)?.some((other) => isDeepStrictEqual(other, found)) !== true,
  );
}

/** Checks an export, which is a read and so does not pass through admission. */
export function checkMayExport(deps: WriteDeps, { exchange, info, user, kind }: ResourceContext): void {
  const { group, resource, subresource, namespace = '', name = '' } = info;
  const isWholeDisk = resource === instances.plural && exchange.url.searchParams.get('rsync') === 'send';
  if (group !== musterGroup || (resource !== snapshots.plural && !isWholeDisk)) return;
  // Members may fetch disks from each other. A fetch by a linked cluster counts as an export.
  if (subresource === 'transfer' && user.groups.includes(membersGroup)) return;
  const asked = isWholeDisk ? 'a copy of the whole disk' : undefined;
  checkDisksMayLeaveNamespace({ kind, user, place: { namespace, name } }, deps, asked);
}

/** Throws if the Restriction forbids taking disks out of the namespace. */
export function checkDisksMayLeaveNamespace(
  { kind, user, place: { namespace = '', name } }: Pick<AdmissionRequest, 'kind' | 'place' | 'user'>,
  deps: WriteDeps,
  asked = 'the content of a snapshot',
): void {
  const allowed = readRestrictionContext(deps, namespace)?.allowed;
  if (allowed === undefined || allowed.backups === true || maySetRestrictions(user, deps)) return;
  const violation: Violation = { rule: 'backups', asked };
  throw forbiddenWrite(kind, name, describeRefusal([violation], allowed, namespace, deps));
}

/** A new template must be fully compliant: the set deletes its replicas for it, and could not recreate them otherwise. */
function isNewTemplate({ kind, object = {}, stored = {} }: AdmissionRequest): boolean {
  const path = ['spec', 'template'];
  return (
    kind.prefix === instanceSetPrefix && !isDeepStrictEqual(valueAt(object, path), valueAt(stored, path))
  );
}

function readRestrictionContext({ store }: WriteDeps, namespace: string): RestrictionContext | undefined {
  const { get } = viewStore(store);
  const allowed = get(restrictions, { namespace, name: restrictionName })?.spec;
  return (
    allowed && {
      allowed,
      getProfile: (name) => get(profiles, { namespace, name }),
      getMember: (name) => get(members, { name }),
    }
  );
}

function isExcused({ rule }: Violation, request: AdmissionRequest, deps: WriteDeps): boolean {
  const { operation, kind, user, object = {} } = request;
  // Only the verb "restore" creates an object with a status, and such an object already exists on its host.
  if (operation === 'create' && valueAt(object, ['status', 'member']) !== undefined) return true;
  if (kind.served.kind === images.kind && rule !== 'backups') return mayNameImageMember(rule, request, deps);
  const isSnapshot = kind.served.kind === snapshots.kind;
  if (!user.groups.includes(controllersGroup))
    return (rule === 'targets' || rule === 'backups' || isSnapshot) && maySetRestrictions(user, deps);
  // Controllers have all permissions, but mostly create objects on a tenant's behalf, such as replicas and scheduled
  // snapshots.
  if (isSnapshot) {
    const paths = [
      ['spec', 'renamedFrom'],
      ['metadata', 'labels', standbyLabel],
      ['metadata', 'labels', backupLabel],
    ];
    return paths.some((path) => valueAt(object, path) !== undefined);
  }
  // Renaming a member updates the references to it.
  return operation === 'update' && (rule === 'targets' || rule === 'clusterGroups');
}

/** Controllers may set Restrictions too. They name the member that holds the original of a shared Image. */
function mayNameImageMember(
  rule: Violation['rule'],
  { object, user }: AdmissionRequest,
  deps: WriteDeps,
): boolean {
  if (maySetRestrictions(user, deps)) return true;
  const image = object as unknown as Image; // validated before admission
  return isRelayed(user) && (rule === 'targets' || isContentOnMember(image, viewStore(deps.store)));
}

function maySetRestrictions(user: User, { authorizer }: WriteDeps): boolean {
  return authorizer.decide(user, { verb: 'update', group: musterGroup, resource: restrictions.plural })
    .isAllowed;
}

function describeRefusal(
  violations: readonly Violation[],
  allowed: RestrictionSpec,
  namespace: string,
  { store }: WriteDeps,
): string {
  const told = violations.slice(0, maxReported).map((one) => describeViolation(one, allowed));
  const more = violations.length > maxReported ? ` and ${violations.length - maxReported} more` : '';
  const whom = describeContact(store, keyIn(namespace), namespace);
  return `the Restriction of namespace ${namespace} does not allow ${told.join(', ')}${more}; ${whom}`;
}

function keyIn(namespace: string): string {
  return storageKey(restrictionPrefix, { namespace, name: restrictionName });
}
