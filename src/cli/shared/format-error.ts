import { isApiError, type Status, type StatusCause } from '../../api/api-error.ts';
import * as resources from '../../api/generated/resources.ts';
import { describeError } from '../../base/describe-error.ts';
import { sanitizeLines } from '../../base/sanitize-line.ts';

const addressRule = 'write tcp:ADDRESS:PORT, udp:ADDRESS:PORT or unix:PATH, as in tcp:0.0.0.0:80';
/** The API's messages for an invalid name, each with a plain rule. Strictest first: a name that fits it fits the others. */
const nameRules = [
  ["should match '^[a-z]([a-z0-9-]*[a-z0-9])?$'", 'digits and dashes, with a letter first and no dash last'],
  ['a lowercase RFC 1123 label', 'digits and dashes, with no dash first or last'],
  ['a lowercase RFC 1123 subdomain', 'digits, dashes and dots, with a letter or digit first and last'],
] as const;

/** Formats an error for a terminal user. It rewords the API's Kubernetes-style refusals and Node's system errors. */
export function formatError(error: unknown): string {
  const text = describeError(error).replace(/\bE[A-Z]+: ([a-z /-]+), [a-z]+ '([^']*)'$/, '$2: $1');
  const status = findStatus(error);
  const plain = status && describeRefusal(status);
  return sanitizeLines(plain === undefined ? text : text.replace(status?.message ?? '', () => plain));
}

function findStatus(error: unknown): Status | undefined {
  if (isApiError(error)) return error.status;
  return error instanceof Error ? findStatus(error.cause) : undefined;
}

function describeRefusal({
  reason,
  message = '',
  details: { kind = '', name = '', causes = [] } = {},
}: Status): string | undefined {
  if (reason === 'AlreadyExists') {
    const known = Object.values(resources).find(({ plural }) => plural === kind);
    const state = message.startsWith('object is being deleted') ? ', and is being deleted' : '';
    return known && `${known.kind} "${name}" already exists${state}`;
  }
  if (reason !== 'Invalid' || causes.length === 0) return undefined;
  // Report an invalid `spec.to.name` as "the new name", because the user named the copy or image, not the Operation.
  if (causes.some(({ field }) => field === 'spec.to.name'))
    return `the new name must consist of lower-case letters, ${nameRules[2][1]}`;
  const ruleOf = ({ field, message }: StatusCause) =>
    field === 'metadata.name' ? nameRules.find(([mark]) => message.includes(mark)) : undefined;
  const [, rule] = nameRules.find((one) => causes.some((cause) => ruleOf(cause) === one)) ?? [];
  const lines = [
    ...(rule === undefined ? [] : [`its name must consist of lower-case letters, ${rule}`]),
    ...new Set(causes.filter((cause) => ruleOf(cause) === undefined).map(describeCause)),
  ];
  return [`${kind} "${name}" is invalid:`, ...lines].join(lines.length === 1 ? ' ' : '\n  ');
}

export function describeCause({ field = '', message }: StatusCause): string {
  if (/\.proxy\.(?:listen|connect)$/.test(field) && message.includes('should match'))
    return `${field}: ${addressRule}`;
  // For a failed validation rule, Kubernetes prints the type in place of the value.
  const said = message
    .replace(/^Invalid value: "(?:array|boolean|integer|number|object|string)": /, '')
    .replace(`${field} in body `, '');
  return field === '' ? said : `${field}: ${said}`;
}
