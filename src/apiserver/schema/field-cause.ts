import { type ApiError, apiError, type StatusCause } from '../../api/api-error.ts';
import { encodeJson } from './encode-json.ts';

/**
 * Kubernetes' messages for field errors. They are reproduced exactly, because clients print them unchanged and kubectl
 * users search the web for them.
 */
export const fieldCause = {
  required: (field: string, detail = ''): StatusCause => ({
    reason: 'FieldValueRequired',
    message: withDetail('Required value', detail),
    field,
  }),
  invalid: (field: string, value: unknown, detail: string): StatusCause => ({
    reason: 'FieldValueInvalid',
    message: withDetail(`Invalid value: ${formatValue(value)}`, detail),
    field,
  }),
  typeInvalid: (field: string, value: unknown, detail: string): StatusCause => ({
    reason: 'FieldValueTypeInvalid',
    message: withDetail(`Invalid value: ${formatValue(value)}`, detail),
    field,
  }),
  notSupported: (field: string, value: unknown, supported: readonly unknown[]): StatusCause => ({
    reason: 'FieldValueNotSupported',
    message: `Unsupported value: ${formatValue(value)}: supported values: ${quoteAll(supported)}`,
    field,
  }),
  notServed: (field: string, value: unknown, served: readonly unknown[]): StatusCause => ({
    reason: 'FieldValueNotSupported',
    message: `Unsupported value: ${formatValue(value)}: not supported by this release; supported: ${quoteAll(served)}`,
    field,
  }),
  forbidden: (field: string, detail: string): StatusCause => ({
    reason: 'FieldValueForbidden',
    message: withDetail('Forbidden', detail),
    field,
  }),
  duplicate: (field: string, value: unknown): StatusCause => ({
    reason: 'FieldValueDuplicate',
    message: `Duplicate value: ${formatValue(value)}`,
    field,
  }),
  tooLong: (field: string, maxBytes: number): StatusCause => ({
    reason: 'FieldValueTooLong',
    message: `Too long: may not be more than ${maxBytes} bytes`,
    field,
  }),
  tooMany: (field: string, count: number, maxCount: number): StatusCause => ({
    reason: 'FieldValueTooMany',
    message: `Too many: ${count}: must have at most ${maxCount} items`,
    field,
  }),
};

/**
 * The number of causes is limited: a 3 MB body can have half a million errors, and a response with all of them would be
 * 300 MB.
 */
const maxCauses = 200;

/** Builds the 422 for an object. Unlike in other errors, `details.kind` is the Kind and not the plural. */
export function invalidObject(
  kind: { readonly group: string; readonly kind: string },
  name: string,
  found: readonly StatusCause[],
): ApiError {
  const causes = found.slice(0, maxCauses);
  const qualified = kind.group === '' ? kind.kind : `${kind.kind}.${kind.group}`;
  const problems = causes.map(({ field, message }) => `${field ?? '<nil>'}: ${message}`);
  if (found.length > causes.length) problems.push(`and ${found.length - causes.length} more`);
  const summary = problems.length === 1 ? problems.join('') : `[${problems.join(', ')}]`;
  const details = { name, group: kind.group, kind: kind.kind, causes };
  return apiError('Invalid', `${qualified} "${name}" is invalid: ${summary}`, details);
}

function withDetail(text: string, detail: string): string {
  return detail === '' ? text : `${text}: ${detail}`;
}

/** Values are quoted in the error, so they are truncated to keep it small. */
const maxValueLength = 1024;

function formatValue(value: unknown): string {
  const text = value === undefined ? 'null' : encodeJson(value);
  return text.length <= maxValueLength ? text : `${text.slice(0, maxValueLength)}...`;
}

function quoteAll(values: readonly unknown[]): string {
  return values
    .map((value) => JSON.stringify(typeof value === 'string' ? value : formatValue(value)))
    .join(', ');
}
