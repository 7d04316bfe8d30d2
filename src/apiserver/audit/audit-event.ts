import { formatMicroTime } from '../../api/formats/timestamp.ts';
import { isMoreThanMetadata, type AuditLevel } from './audit-policy.ts';
import { maskUri } from './mask-uri.ts';
import type { User } from '../authn/user.ts';
import { type DependentObject, type Exchange, headerOf } from '../http/exchange.ts';

export interface AuditedResponse {
  readonly level: AuditLevel;
  readonly code: number;
  readonly contentType?: string;
  readonly body?: Uint8Array | string;
  readonly receivedMs: number;
  readonly nowMs: number;
}

export const dryRunAnnotation = 'muster.dev/dry-run';
export const changedAnnotation = 'muster.dev/changed-fields';
export const changedCountAnnotation = 'muster.dev/changed-field-count';
export const maxChangedFields = 20;

const longestPath = 200;
const longestMessage = 1_024;
const maxObjectBytes = 256 * 1024; // one request must not fill the log

/** Builds an `audit.k8s.io/v1` Event. Header values are left out, because some of them are credentials. */
export function buildAuditEvent(exchange: Exchange, answer: AuditedResponse): object {
  const { log, request, url, method, info, auditId } = exchange;
  const { level, code, receivedMs, nowMs } = answer;
  const { address } = log;
  return {
    kind: 'Event',
    apiVersion: 'audit.k8s.io/v1',
    level,
    auditID: auditId,
    stage: 'ResponseComplete',
    requestURI: maskUri(url.pathname + url.search),
    verb: info?.verb ?? method.toLowerCase(),
    user: describeUser(log.requester ?? log.sender),
    ...(log.actsAs === undefined || log.requester !== undefined
      ? {}
      : { impersonatedUser: describeUser(log.actsAs) }),
    ...(address === undefined ? {} : { sourceIPs: [address] }),
    userAgent: headerOf(request, 'user-agent') ?? '',
    ...(info?.isResource === true ? { objectRef: describeObject(exchange) } : {}),
    responseStatus: { metadata: {}, code, ...(code === 403 ? explainRefusal(answer) : {}) },
    ...(isMoreThanMetadata(level) ? objectOf('requestObject', log.requestBody) : {}),
    ...(level === 'RequestResponse' && answer.contentType === 'application/json'
      ? objectOf('responseObject', answer.body)
      : {}),
    requestReceivedTimestamp: formatMicroTime(receivedMs),
    stageTimestamp: formatMicroTime(nowMs),
    ...describeDecision(exchange),
  };
}

/** Builds the audit event for an object that the garbage collector deletes because of the request in `event`. */
export function buildCascadeDeleteEvent(
  event: object,
  { url }: Exchange,
  dependent: DependentObject,
): object {
  const { group, version, ...named } = dependent;
  return {
    ...event,
    level: 'Metadata',
    verb: 'delete',
    objectRef: { ...named, apiGroup: group || undefined, apiVersion: version },
    responseStatus: { metadata: {}, code: 200 },
    requestObject: undefined,
    responseObject: undefined,
    annotations: { 'muster.dev/deleted-with': url.pathname },
  };
}

function describeDecision({
  log: { decision, isDryRun, listChangedFields, policyAnnotations },
}: Exchange): object {
  if (decision === undefined) return {};
  const annotations = {
    // First, so that a policy cannot replace the others.
    ...policyAnnotations,
    'authorization.k8s.io/decision': decision.isAllowed ? 'allow' : 'forbid',
    'authorization.k8s.io/reason': decision.reason,
    ...(isDryRun === true ? { [dryRunAnnotation]: 'true' } : {}),
    ...(listChangedFields && describeChanges(listChangedFields())),
  };
  return { annotations };
}

function describeChanges(paths: readonly string[]): Record<string, string> {
  const first = paths.slice(0, maxChangedFields).map((path) => path.slice(0, longestPath));
  return { [changedAnnotation]: JSON.stringify(first), [changedCountAnnotation]: String(paths.length) };
}

function describeUser(user: User | undefined): object {
  if (user === undefined) return {};
  const { name, uid, groups, extra } = user;
  return { username: name, uid, groups, extra };
}

/** Returns the message of a 403, which names the missing permission or the limit. Other errors may quote the request. */
function explainRefusal({ body, contentType }: AuditedResponse): object {
  if (contentType !== 'application/json' || typeof body !== 'string') return {};
  const { message } = JSON.parse(body) as { readonly message?: string }; // a Status that this server produced
  return message === undefined ? {} : { message: message.slice(0, longestMessage) };
}

function describeObject({ info, log }: Exchange): object {
  if (info?.isResource !== true) return {};
  const { group, version, resource, subresource, namespace, name = log.createdName } = info;
  return { resource, namespace, name, apiGroup: group || undefined, apiVersion: version, subresource };
}

/** A body that is too large or not JSON, such as protobuf or YAML, is logged only by its size. */
function objectOf(field: string, body: Uint8Array | string | undefined): object {
  if (body === undefined || body.length === 0) return {};
  const omitted = { [field]: { omitted: `${body.length} bytes` } };
  if (body.length > maxObjectBytes) return omitted;
  try {
    const text = typeof body === 'string' ? body : Buffer.from(body).toString();
    const value: unknown = JSON.parse(text);
    // Serializing can make the object grow (1e20 becomes five times as long), and the reader skips lines that are too
    // long.
    return Buffer.byteLength(JSON.stringify(value)) > maxObjectBytes ? omitted : { [field]: value };
  } catch {
    return omitted;
  }
}
