import type { AuditEntry } from '../../api/access/audit.ts';
import { toBackingResourceAttributes } from '../authz/authorizer.ts';
import { asObject, parseJson, type JsonObject } from '../../base/json-object.ts';
import {
  changedAnnotation,
  changedCountAnnotation,
  dryRunAnnotation,
  maxChangedFields,
} from './audit-event.ts';
import { maskUri } from './mask-uri.ts';

export interface AuditFilter {
  readonly namespace: string | undefined;
  readonly sinceMs: number;
  /** The user to filter by, who may be the sender or the impersonated user. */
  readonly user: string | undefined;
  readonly kind: { readonly group: string; readonly resource: string } | undefined;
  readonly name: string | undefined;
  /** The verbs to filter by. An empty list matches all verbs. */
  readonly verbs: readonly string[];
  readonly isDenied: boolean;
}

const longestText = 2_048;
const timeForm = /^\d{4}-\d\d-\d\dT[\d:.]{8,18}Z$/;

/** Returns undefined if the line is not an audit event. No field is assumed to have the expected type. */
export function parseEntry(line: string, member: string): AuditEntry | undefined {
  const event = parseObject(line);
  const [time = '', verb, uri] = [event['stageTimestamp'], event['verb'], event['requestURI']].map(readText);
  const { code, message } = asObject(event['responseStatus']);
  const atMs = timeForm.test(time) ? Date.parse(time) : NaN;
  if (Number.isNaN(atMs) || verb === undefined || typeof code !== 'number') return undefined;
  const { sourceIPs } = event;
  return {
    at: new Date(atMs).toISOString(),
    member,
    id: readText(event['auditID']),
    user: readText(asObject(event['user'])['username']),
    as: readText(asObject(event['impersonatedUser'])['username']),
    address: Array.isArray(sourceIPs) ? readText(sourceIPs[0]) : undefined,
    agent: readText(event['userAgent']),
    verb,
    // An old entry stays unmasked while the disk is full.
    uri: uri && maskUri(uri),
    ...readObjectName(asObject(event['objectRef']), verb),
    code,
    message: readText(message),
    isBegin: event['stage'] === 'ResponseStarted' || undefined,
    isDryRun: asObject(event['annotations'])[dryRunAnnotation] === 'true' || undefined,
    ...readChanges(asObject(event['annotations'])),
  };
}

function readChanges({
  [changedAnnotation]: text,
  [changedCountAnnotation]: count,
}: JsonObject): Partial<AuditEntry> {
  const paths: unknown = typeof text === 'string' ? parseJson(text) : undefined;
  if (!Array.isArray(paths)) return {};
  const changedFields = paths.slice(0, maxChangedFields).flatMap((path) => readText(path) ?? []);
  return { changedFields, changedFieldCount: Number(readText(count)) || changedFields.length };
}

export function matchesAuditFilter(entry: AuditEntry, filter: AuditFilter): boolean {
  const { sinceMs, user, verbs, isDenied } = filter;
  return (
    isAbout(entry, filter) &&
    (user === undefined || entry.user === user || entry.as === user) &&
    (verbs.length === 0 || verbs.includes(entry.verb)) &&
    (!isDenied || entry.code === 401 || entry.code === 403) &&
    Date.parse(entry.at) >= sinceMs
  );
}

function isAbout(entry: AuditEntry, { namespace, kind, name }: AuditFilter): boolean {
  return (
    (namespace === undefined || entry.namespace === namespace) &&
    (kind === undefined || (entry.resource === kind.resource && entry.group === kind.group)) &&
    (name === undefined || entry.name === name)
  );
}

/** Names the object as RBAC does: a request to a Pod counts for its Instance, and a Namespace is in its own namespace. */
function readObjectName(reference: JsonObject, verb: string): Partial<AuditEntry> {
  const [group = '', resource, subresource, namespace, name] = [
    'apiGroup',
    'resource',
    'subresource',
    'namespace',
    'name',
  ].map((key) => readText(reference[key]));
  if (resource === undefined) return {};
  return {
    ...toBackingResourceAttributes({
      verb,
      group,
      resource,
      ...(subresource === undefined ? {} : { subresource }),
    }),
    namespace: group === '' && resource === 'namespaces' ? name : namespace,
    name,
  };
}

function parseObject(line: string): JsonObject {
  // Do a cheap check first. A failed parse costs far more than a successful one, and one read window can hold half a
  // million garbage lines.
  if (line.length < 64 || !line.startsWith('{')) return {};
  return asObject(parseJson(line));
}

function readText(value: unknown): string | undefined {
  return typeof value === 'string' && value !== '' ? value.slice(0, longestText) : undefined;
}
