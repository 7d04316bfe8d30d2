// Whether a manifest changes a Secret, or restarts the instance that reads it, would confirm a guess of its value. So both
// sides of such a plan get the same placeholder for every value, before any other code sees them.
import { secrets, type Secret } from '../api/builtin.ts';
import { lastAppliedAnnotation } from '../api/declared/declaring-managers.ts';
import { encodeSecretText } from '../api/formats/secret-text.ts';
import { prefixOf } from '../apiserver/registry/storage-key.ts';
import { decodeStoredJson } from '../apiserver/schema/decode-json.ts';
import { encodeJson } from '../apiserver/schema/encode-json.ts';
import { isJsonObject } from '../base/json-object.ts';
import type { RangeOptions, RangeResult, StoredEntry } from '../consensus/store/store.ts';
import type { ChangeList, ListedChange } from './list-changes.ts';
import { OverlayStore } from './overlay-store.ts';

const placeholder = 'concealed';
const secretPrefix = prefixOf(secrets);
const concealedWarning =
  'the values of Secrets are not compared: a changed value, and the restart that it may need, is not shown';

/** Reads a store whose Secrets have their keys, but not their values. */
export class ConcealingStore extends OverlayStore {
  override get(key: string): StoredEntry | undefined {
    const entry = super.get(key);
    return entry && concealEntry(entry);
  }

  override range(prefix: string, options?: RangeOptions): RangeResult {
    const result = super.range(prefix, options);
    return { ...result, entries: result.entries.map(concealEntry) };
  }
}

/** Adds a warning if there is a Secret among the changes. */
export function concealChanges(list: ChangeList, warnings: Set<string>): ChangeList {
  if (list.changes.some(isOfSecret)) warnings.add(concealedWarning);
  const changes = list.changes.map((one) =>
    isOfSecret(one) ? { ...one, object: conceal(one.object) } : one,
  );
  return { ...list, changes };
}

function isOfSecret({ object: { apiVersion, kind } }: ListedChange): boolean {
  return apiVersion === secrets.apiVersion && kind === secrets.kind;
}

function concealEntry(entry: StoredEntry): StoredEntry {
  if (!entry.key.startsWith(secretPrefix)) return entry;
  const secret = decodeStoredJson(entry.value) as Secret; // validated when written
  return { ...entry, value: Buffer.from(encodeJson(conceal(secret))) };
}

function conceal(secret: Secret): Secret {
  const { data, stringData, metadata } = secret;
  // kubectl's record of the manifest has the values too.
  const { [lastAppliedAnnotation]: record, ...annotations } = metadata.annotations ?? {};
  return {
    ...secret,
    ...(record !== undefined && { metadata: { ...metadata, annotations } }),
    ...(data !== undefined && { data: replaceValues(data, encodeSecretText(placeholder)) }),
    ...(stringData !== undefined && { stringData: replaceValues(stringData, placeholder) }),
  } as Secret; // it is as valid as before
}

/** A value of the wrong type becomes 0, so that the plan refuses it as the sync would, and cannot quote it. */
function replaceValues(values: unknown, text: string): unknown {
  const asInvalid = (value: unknown): unknown => (value === null ? null : 0);
  if (!isJsonObject(values)) return asInvalid(values);
  return Object.fromEntries(
    Object.entries(values).map(([key, value]) => [key, typeof value === 'string' ? text : asInvalid(value)]),
  );
}
