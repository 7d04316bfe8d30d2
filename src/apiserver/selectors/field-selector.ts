import { apiError } from '../../api/api-error.ts';
import type { ServedKind } from '../schema/served-kind.ts';

export interface FieldRequirement {
  readonly field: string;
  readonly isEqual: boolean;
  readonly value: string;
}

/** All requirements must match. An empty selector matches everything. */
export type FieldSelector = readonly FieldRequirement[];

const alwaysSelectable = ['metadata.name', 'metadata.namespace'];

/** Parses `metadata.name=a,status.phase!=b`; a backslash escapes `,`, `=` and itself in values. */
export function parseFieldSelector(text: string): FieldSelector {
  const terms = text.match(/(?:[^\\,]|\\.?)+/gs) ?? [];
  return terms.map((term) => parseTerm(term, text));
}

/** Refuses fields that the kind cannot be selected by. */
export function checkFieldSelector(
  selector: FieldSelector,
  kind: Pick<ServedKind, 'builtIn' | 'selectableFields'>,
): void {
  for (const { field } of selector) {
    if (alwaysSelectable.includes(field) || kind.selectableFields.includes(field)) continue;
    const isPlain = kind.builtIn && kind.selectableFields.length === 0;
    throw apiError(
      'BadRequest',
      isPlain
        ? `"${field}" is not a known field selector: only "metadata.name", "metadata.namespace"`
        : `field label not supported: ${field}`,
    );
  }
}

/** `valueOf` is a kind schema's `selectableValue` for the object. */
export function matchesFields(selector: FieldSelector, valueOf: (field: string) => string): boolean {
  return selector.every(({ field, isEqual, value }) => (valueOf(field) === value) === isEqual);
}

/**
 * Returns the single value that the selector requires for a field, if any. A list that is pinned to a name is authorized as
 * access to that name.
 */
export function requiredValue(selector: FieldSelector, field: string): string | undefined {
  return selector.find((requirement) => requirement.isEqual && requirement.field === field)?.value;
}

function parseTerm(term: string, whole: string): FieldRequirement {
  const match = /^(?<field>.*?)(?<operator>!=|==|=)(?<value>.*)$/su.exec(term);
  const { field, operator, value } = match?.groups ?? {};
  if (field === undefined || operator === undefined || value === undefined) {
    throw apiError('BadRequest', `invalid selector: '${whole}'; can't understand '${term}'`);
  }
  return { field, isEqual: operator !== '!=', value: unescapeValue(value) };
}

function unescapeValue(text: string): string {
  return text.replaceAll(/=|\\(.?)/gs, (_match, escaped: string | undefined) => {
    if (escaped === undefined)
      throw apiError('BadRequest', 'invalid field selector: unescaped character in value: 61');
    if (['\\', ',', '='].includes(escaped)) return escaped;
    throw apiError('BadRequest', `invalid field selector: invalid escape sequence: \\${escaped}`);
  });
}
