import type { KubernetesObject } from '../../api/meta.ts';
import { lxdSpellingsAnnotation } from '../../api/names.ts';
import { asText, asObject, isJsonObject, parseJson } from '../../base/json-object.ts';
import { hashValue } from './hash-value.ts';

/**
 * Values as a client of LXD's API originally wrote them, where Muster would print them differently. Terraform and Ansible
 * compare text, so `256MiB` must not come back as `256Mi`. Each has a hash of its field, so a kubectl edit invalidates it.
 */
export type VerbatimValues = ReadonlyMap<string, readonly [guard: string, written: unknown]>;

export function shortHashOfField(field: unknown): string {
  return hashValue(field).slice(0, 12);
}

/** `section` is, for example, `config` or `devices`. Users can edit the annotation, so `written` may have any type. */
export function readVerbatimValues(
  { metadata }: Pick<KubernetesObject, 'metadata'>,
  section: string,
): VerbatimValues {
  const text = metadata.annotations?.[lxdSpellingsAnnotation];
  const entries = text === undefined ? [] : Object.entries(asObject(asObject(parseJson(text))[section]));
  return new Map(
    entries.flatMap(([key, one]) => (Array.isArray(one) ? [[key, [asText(one[0]), one[1]]] as const] : [])),
  );
}

/** Returns the annotations that a copy of the object inherits. */
export function pickVerbatimAnnotations({
  metadata,
}: Pick<KubernetesObject, 'metadata'>): Record<string, string> {
  return Object.fromEntries(
    Object.entries(metadata.annotations ?? {}).filter(([key]) => key === lxdSpellingsAnnotation),
  );
}

export function withVerbatimValues<T extends Pick<KubernetesObject, 'metadata'>>(
  object: T,
  section: string,
  spellings: VerbatimValues,
): T {
  const { [lxdSpellingsAnnotation]: before, ...others } = object.metadata.annotations ?? {};
  if (before === undefined && spellings.size === 0) return object;
  const sections = Object.entries({
    ...asObject(parseJson(before ?? '')),
    [section]: Object.fromEntries(spellings),
  });
  const filled = sections.filter(([, one]) => isJsonObject(one) && Object.keys(one).length > 0);
  const own =
    filled.length === 0 ? {} : { [lxdSpellingsAnnotation]: JSON.stringify(Object.fromEntries(filled)) };
  return { ...object, metadata: { ...object.metadata, annotations: { ...others, ...own } } };
}
