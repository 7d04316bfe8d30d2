import { createHmac } from 'node:crypto';
import type { Event, Secret } from '../../api/builtin.ts';
import { decodeSecretText } from '../../api/formats/secret-text.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { Notifier } from '../../api/generated/notifier.ts';
import { isOwnComponent, systemNamespace } from '../../api/names.ts';
import { formatKey } from '../../api/resource.ts';
import { sanitizeAndTruncateLine } from '../../base/sanitize-line.ts';
import { sha256Hex } from '../../base/sha256-hex.ts';

export interface Webhook {
  readonly url: string;
  readonly signingKey: Buffer;
  readonly authorization: string | undefined;
  readonly caBundle: string | undefined;
}

export interface WebhookRequest {
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}

const leastKeyBytes = 24;
const keyPrefix = 'whsec_';
const linesOfText = 10;
const longestMessage = 1_024;

/** Returns the webhook's settings, or an error message. The message never quotes the Secret. */
export function readWebhook(
  { secretName, url: named }: Notifier['spec'],
  secret: Secret | undefined,
): Webhook | string {
  if (secret === undefined) return `Secret "${secretName}" does not exist in ${systemNamespace}`;
  const read = (key: string): string | undefined => decodeSecretText(secret.data?.[key]).trim() || undefined;
  const key = read('signingKey') ?? '';
  const hidden = read('url');
  const authorization = read('authorization');
  const signingKey = decodeKey(key);
  if (signingKey === undefined)
    return `the key signingKey of Secret "${secretName}" must be base64 after ${keyPrefix}`;
  if (signingKey.length < leastKeyBytes)
    return `Secret "${secretName}" needs the key signingKey, with at least ${leastKeyBytes} bytes`;
  if (named !== undefined && hidden !== undefined)
    return `both spec.url and the key url of Secret "${secretName}" are set; remove one`;
  const url = named ?? hidden;
  if (url === undefined) return `set either spec.url or the key url of Secret "${secretName}"`;
  if (!isWebhookUrl(url))
    return 'the URL must be an http or https URL without a user name; credentials go into the key authorization';
  if (/[^\x20-\x7e]/.test(authorization ?? ''))
    return `the key authorization of Secret "${secretName}" must be one line of ASCII`;
  return { url, signingKey, authorization, caBundle: read('ca.crt') };
}

/**
 * Returns undefined for invalid base64, because Node would skip the invalid characters, and the
 * receiver would have another key.
 */
function decodeKey(text: string): Buffer | undefined {
  if (!text.startsWith(keyPrefix)) return Buffer.from(text);
  const encoded = text.slice(keyPrefix.length);
  return /^[A-Za-z0-9+/\s]*=*$/.test(encoded) ? Buffer.from(encoded, 'base64') : undefined;
}

function isWebhookUrl(text: string): boolean {
  const url = URL.parse(text);
  return url !== null && ['http:', 'https:'].includes(url.protocol) && url.username + url.password === '';
}

/** Builds a webhook request, signed as the Standard Webhooks specification says. Without Events, it builds the test request. */
export function buildRequest(
  { metadata: { name, uid, generation } }: Notifier,
  events: readonly Event[],
  { authorization, signingKey }: Webhook,
  { clusterId, nowMs }: { readonly clusterId: string; readonly nowMs: number },
): WebhookRequest {
  const described = events.map(describeEvent);
  const body = JSON.stringify({
    type: events.length === 0 ? 'muster.test' : 'muster.events',
    // This is the time of the last Event. The time of the delivery attempt is in a header.
    timestamp: described.at(-1)?.time ?? formatTimestamp(nowMs),
    text: events.length === 0 ? `Notifier ${name} works` : summarize(described),
    data: { clusterID: clusterId, notifier: name, events: described },
  });
  // The ID is the same for each retry, so that the receiver can drop a duplicate.
  const id = `msg_${sha256Hex(JSON.stringify([uid, events.length === 0 ? generation : described.map((one) => one.id)])).slice(0, 32)}`;
  const timestamp = String(Math.floor(nowMs / 1_000));
  const signature = createHmac('sha256', signingKey).update(`${id}.${timestamp}.${body}`).digest('base64');
  const headers = {
    'content-type': 'application/json',
    'webhook-id': id,
    'webhook-timestamp': timestamp,
    'webhook-signature': `v1,${signature}`,
    ...(authorization !== undefined && { authorization }),
  };
  return { headers, body };
}

function describeEvent({
  metadata,
  involvedObject,
  count = 1,
  lastTimestamp,
  message = '',
  reason = '',
  reportingComponent,
  type = 'Normal',
}: Event) {
  const [kind, namespace, name] = [involvedObject.kind, involvedObject.namespace, involvedObject.name].map(
    (text) => text && sanitizeAndTruncateLine(text, 253),
  );
  return {
    id: `${metadata.uid ?? ''}-${count}`,
    time: lastTimestamp ?? metadata.creationTimestamp,
    type: sanitizeAndTruncateLine(type, 16),
    reason: sanitizeAndTruncateLine(reason, 128),
    count,
    object: { kind, namespace, name },
    message: sanitizeAndTruncateLine(message, longestMessage),
    reporter: isOwnComponent(reportingComponent) ? 'muster' : 'user',
  };
}

type Described = ReturnType<typeof describeEvent>;

/**
 * Formats an Event as one line. Only Muster's own messages about the cluster are unquoted, because a message about a
 * tenant's object may repeat what the tenant wrote.
 */
function formatLine({
  object: { kind = '', namespace, name = '' },
  reason,
  message,
  reporter,
}: Described): string {
  const subject = `${kind} ${formatKey(namespace ? { namespace, name } : { name })}: ${reason}`;
  if (reporter === 'muster') return `${subject}: ${namespace ? JSON.stringify(message) : message}`;
  return `A user${namespace ? ` in namespace ${namespace}` : ''} wrote: ${JSON.stringify(`${subject}: ${message}`)}`;
}

/** Returns the text that chat services show. A tenant chooses some of it, so it has no mention, link or code block. */
function summarize(events: readonly Described[]): string {
  const lines = events.slice(0, linesOfText).map(formatLine);
  const more = events.length > linesOfText ? [`and ${events.length - linesOfText} more`] : [];
  return [...lines, ...more]
    .join('\n')
    .replaceAll('@', '\uff20')
    .replaceAll('`', "'")
    .replaceAll('://', '[:]//')
    .replaceAll(/\](?=\()/g, '] ')
    .replaceAll(/\bwww\./gi, 'www[.]')
    .replaceAll('&', '&amp;')
    .replaceAll('<', '&lt;')
    .replaceAll('>', '&gt;');
}
