import type { ObjectMeta } from '../../../api/meta.ts';
import { metadataOf } from '../../registry/metadata-of.ts';
import type { ResourceContext } from '../resource-context.ts';
import type { StoredEntry } from '../../../consensus/store/store.ts';
import { storedBytesInclude } from '../../builtin-controllers/ownership-index.ts';
import type { OpenApiSchema } from '../../schema/open-api-schema.ts';
import type { ServedKind } from '../../schema/served-kind.ts';
import { valueAt, type JsonObject } from '../../../base/json-object.ts';
import {
  checkFieldSelector,
  type FieldSelector,
  matchesFields,
  parseFieldSelector,
} from '../../selectors/field-selector.ts';
import { matchesLabels, parseLabelSelector } from '../../selectors/label-selector.ts';

/** The objects of a collection that a request selects. */
export interface Selection {
  /** True when no selector was given and nothing is hidden: everything matches. */
  readonly isEverything: boolean;
  /** Calls `decode` only if the stored bytes do not rule the object out. */
  matches(entry: StoredEntry, decode: (entry: StoredEntry) => JsonObject): boolean;
}

export function parseSelection(
  query: URLSearchParams,
  { isHidden, kind }: Pick<ResourceContext, 'isHidden' | 'kind'>,
): Selection {
  const labels = parseLabelSelector(query.get('labelSelector') ?? '');
  const fields = parseFieldSelector(query.get('fieldSelector') ?? '');
  checkFieldSelector(fields, kind.served);
  const marks = listMarks(fields, kind.served);
  return {
    isEverything: labels.length === 0 && fields.length === 0 && isHidden === undefined,
    matches(entry, decode) {
      if (!marks.every((mark) => storedBytesInclude(entry, mark))) return false;
      const object = decode(entry);
      const metadata: ObjectMeta = metadataOf(object);
      return (
        isHidden?.(object) !== true &&
        matchesLabels(labels, metadata.labels) &&
        matchesFields(fields, (field) => kind.schema.selectableValue(object, field))
      );
    },
  };
}

/**
 * Returns strings that the stored JSON of every selected object contains, so that other objects need not be decoded. Each
 * member watches its own instances, and would otherwise decode those of all other members too. Built-in kinds get none,
 * because they may be stored in another form. A mark includes the key, because `status.placement` names every member.
 */
function listMarks(fields: FieldSelector, { builtIn, schema }: ServedKind): readonly string[] {
  return fields
    .filter(
      ({ field, isEqual, value }) =>
        !builtIn && isEqual && value !== '' && isStoredText(schema, field.split('.')),
    )
    .map(({ field, value }) => `${JSON.stringify(field.split('.').at(-1))}:${JSON.stringify(value)}`);
}

/** Whether the field is a string that no default can supply. */
function isStoredText(schema: OpenApiSchema, [step, ...rest]: readonly string[]): boolean {
  if (step === undefined) return schema.type === 'string' && schema.default === undefined;
  const child = schema.properties?.[step];
  const isDefaulted = valueAt(schema.default, [step, ...rest]) !== undefined;
  return child !== undefined && !isDefaulted && isStoredText(child, rest);
}
