// The steps that the verbs take so that manifests and Muster do not undo each other's writes.
import { unescape } from 'node:querystring';
import { clientSideManager, isDeclared, isHelmManager } from '../../api/declared/declaring-managers.ts';
import { describeOverruled, overruledAnnotation, type OverruledField } from '../../api/declared/overruled.ts';
import { tombstoneHeader } from '../../api/declared/refusals.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import type { JsonObject } from '../../base/json-object.ts';
import { sanitizeAndTruncateLine } from '../../base/sanitize-line.ts';
import type { AdmissionResult, WriteDeps } from '../admission/admission-rule.ts';
import { viewStore } from '../admission/store-view.ts';
import { headerOf } from '../http/exchange.ts';
import { typeOfObject } from '../managed-fields/typed/field-type.ts';
import { metadataOf } from '../registry/metadata-of.ts';
import type { ResourceKind } from '../registry/resource-kind.ts';
import { storageKey, type NamespacedName } from '../registry/storage-key.ts';
import type { ResourceContext } from '../verbs/resource-context.ts';
import { readClientSideManifest } from './declarations.ts';
import { findDeletingRequest } from './deleting-requests.ts';
import { keepDeclaredDefaults } from './find-conflicts.ts';
import { describeObject, guardDeletion, guardEdit, type Guard } from './guard-commands.ts';
import { guardPoolMove } from './guard-pool-move.ts';
import { identifyRole, identifyWriter, type Sender, type SentWrite, type Writer } from './identify-writer.ts';
import { keepDecisions } from './keep-decisions.ts';
import { recordDecisions, withDecisions } from './record-decisions.ts';
import { holds, readRecords, withRecords } from './record.ts';
import { reportUnlistedWrites } from './report-unlisted-writes.ts';
import {
  buildDeletionTombstones,
  buildTombstoneWrite,
  checkCreation,
  checkUpdate,
  noCompanions,
  type Companions,
} from './tombstones.ts';

export interface PreparedUpdate {
  readonly writer: Writer;
  readonly input: JsonObject;
  readonly records: readonly OverruledField[];
}

/** The first step of an update, before the input is merged or validated. */
export function prepareDeclaredUpdate(
  deps: WriteDeps,
  context: ResourceContext,
  write: SentWrite & { readonly stored: JsonObject },
): PreparedUpdate {
  const { self, input, stored } = write;
  if (isExempt(self.subresource)) return { writer: { role: 'user' }, input, records: [] };
  const view = viewStore(deps.store);
  const type = typeOfObject(context.kind.served.schema);
  const writer = identifyWriter(context, write);
  if (writer.role === 'manifest') {
    const manifest = writer.manager === clientSideManager ? readClientSideManifest(input) : undefined;
    checkUpdate(deps, context.kind, stored, manifest ?? input);
    const isHelmPatch = self.operation === 'Update' && isHelmManager(writer.manager);
    const { repeated, ...kept } = keepDecisions(view, {
      manager: writer.manager,
      isHelmPatch,
      stored,
      input,
      type,
    });
    for (const record of repeated)
      context.exchange.warnings.add(
        `${describeObject(stored)}: ${describeOverruled(asObject(stored), record)}`,
      );
    // A manifest that was saved with "get -o yaml" must not own the record.
    return { ...kept, writer, input: self.operation === 'Apply' ? withRecords(kept.input, []) : kept.input };
  }
  const records = readRecords(view, stored);
  if (writer.role === 'user' || self.operation === 'Apply') return { writer, input, records };
  return { writer, input: keepDeclaredDefaults({ stored, object: input, type }, records), records };
}

/** The last step of an update, after admission. Returns the object with its record. Throws if a command is refused. */
export function finishDeclaredUpdate(
  deps: WriteDeps,
  context: ResourceContext,
  { writer: { role }, records }: PreparedUpdate,
  { stored, object }: { readonly stored: JsonObject; readonly object: JsonObject },
): JsonObject {
  if (isExempt(context.info.subresource)) return object;
  const [before, sent] = [stored, object].map((one) => metadataOf(one).annotations?.[overruledAnnotation]);
  if (sent !== undefined && sent !== before)
    context.exchange.warnings.add(
      `the annotation ${overruledAnnotation} is not changed: it can only be removed`,
    );
  if (records.length === 0 && !isDeclared(asObject(stored))) return withRecords(object, []);
  const view = viewStore(deps.store);
  if (role === 'manifest')
    return withRecords(
      object,
      records.filter((record) => holds(view, record, object)),
    );
  const change = { stored, object, type: typeOfObject(context.kind.served.schema) };
  if (role !== 'command' && role !== 'user') {
    const recorded = recordDecisions(view, role, change);
    reportUnlistedWrites(deps.logger, recorded.unlisted);
    return recorded.object;
  }
  const guard = { view, role, warnings: context.exchange.warnings };
  guardRequest(deps, guard, { kind: context.kind, stored, object });
  const conflicts = guardEdit(guard, change, records);
  return withDecisions(view, {
    writer: 'command',
    object,
    before: sent === undefined ? [] : records,
    conflicts,
  });
}

export interface DeclaredCreation {
  readonly writer: Writer;
  readonly place: NamespacedName;
  readonly input: JsonObject;
}

/** The first step of a creation. A tombstone goes before validation, because the manifest may no longer be valid. */
export function prepareDeclaredCreation(
  deps: WriteDeps,
  { kind }: ResourceContext,
  { writer, place, input }: DeclaredCreation,
): Companions {
  return checkCreation(deps, kind, { place, manifest: writer.role === 'manifest' ? input : undefined });
}

/** The last step of a creation, after admission. Throws if a command is refused. */
export function finishDeclaredCreation(
  deps: WriteDeps,
  { kind, exchange }: ResourceContext,
  { role }: Writer,
  { object, conditions, companions }: Required<AdmissionResult>,
): Required<AdmissionResult> {
  if (role === 'command' || role === 'user') {
    const guard = { view: viewStore(deps.store), role, warnings: exchange.warnings };
    guardRequest(deps, guard, { kind, stored: undefined, object });
    guardPoolMove(deps, guard, object);
  }
  // The write that renames a snapshot also removes the former one.
  const removal = companions.find((one) => one.kind === 'delete' && one.key.startsWith(kind.prefix));
  const former = removal && deps.store.get(removal.key);
  const burial = { cause: 'Renamed', successor: metadataOf(object).name };
  const tombstone =
    former === undefined
      ? noCompanions
      : buildTombstoneWrite(deps, kind, [kind.codec.decode(former)], burial);
  return {
    object: withRecords(object, []),
    conditions: [...conditions, ...tombstone.conditions],
    companions: [...companions, ...tombstone.companions],
  };
}

/** The step of a deletion. Returns the write of its tombstone, if it gets one. Throws if a command is refused. */
export function prepareDeclaredDeletion(
  deps: WriteDeps,
  sender: Sender & { readonly kind: ResourceKind },
  stored: JsonObject,
): Companions {
  const { kind, exchange } = sender;
  if (exchange === undefined || metadataOf(stored).deletionTimestamp !== undefined) return noCompanions;
  const role = identifyRole(sender);
  if (role === 'command') {
    const guard = { view: viewStore(deps.store), role, warnings: exchange.warnings };
    guardDeletion(guard, { stored, type: typeOfObject(kind.served.schema) });
  }
  const header = headerOf(exchange.request, tombstoneHeader);
  if (header === undefined || role === 'command' || role === 'user') return noCompanions;
  const [cause = '', successor] = header
    .split(' ', 2)
    .map((word) => sanitizeAndTruncateLine(unescape(word), 400));
  return buildDeletionTombstones(deps, kind, stored, { cause, successor });
}

function guardRequest(
  { registry, store }: WriteDeps,
  guard: Guard,
  write: {
    readonly kind: ResourceKind;
    readonly stored: JsonObject | undefined;
    readonly object: JsonObject;
  },
): void {
  const request = findDeletingRequest(write.stored, write.object);
  if (request === undefined) return;
  const { target, edit, buildSuccessor } = request;
  const { group, version } = write.kind.served;
  const kind = target === undefined ? write.kind : registry.find(group, version, target.resource.plural);
  const entry = kind && store.get(storageKey(kind.prefix, { ...metadataOf(write.object), ...target }));
  if (kind === undefined || entry === undefined) return;
  const stored = kind.codec.decode(entry);
  guardDeletion(guard, {
    stored,
    type: typeOfObject(kind.served.schema),
    successor: buildSuccessor?.(stored),
    // Without an edit of its own, the request only prepares a deletion that the command sends next.
    ...(edit !== undefined && { edit, isRequest: true }),
  });
}

/** These subresources change nothing that a manifest declares. */
function isExempt(subresource: string | undefined): boolean {
  return subresource === 'status' || subresource === 'finalize';
}

function asObject(object: JsonObject): KubernetesObject {
  return object as unknown as KubernetesObject; // validated when written
}
