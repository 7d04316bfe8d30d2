import { createHmac, randomUUID } from 'node:crypto';
import { addAbortSignal, type Readable } from 'node:stream';
import { apiError } from '../../api/api-error.ts';
import { secrets } from '../../api/builtin.ts';
import { syncRequestAnnotation, webhookPath } from '../../api/cluster/git.ts';
import { decodeSecretText } from '../../api/formats/secret-text.ts';
import { gitRepositories } from '../../api/generated/resources.ts';
import type { ObjectName } from '../../api/resource.ts';
import { textResponse, type HttpResponse } from '../../apiserver/http/response.ts';
import { headerOf, type Exchange } from '../../apiserver/http/exchange.ts';
import type { ExtraRoute } from '../../apiserver/paths/extra-route.ts';
import type { Clock } from '../../base/clock.ts';
import { isSameSecret } from '../../base/is-same-secret.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';

interface WebhookDeps {
  readonly clusterApi: Pick<ClusterApi, 'get' | 'mergePatch'>;
  readonly clock: Clock;
}

// GitHub's maximum payload size.
const maxBytes = 25 * 1024 * 1024;
const signatureHeaders = ['x-hub-signature-256', 'x-gitea-signature', 'x-forgejo-signature'];

/**
 * Creates the route for Git webhooks. A webhook only triggers a fetch. Its body is never parsed, so its content need
 * not be trusted.
 */
export function createWebhookRoute(deps: WebhookDeps): ExtraRoute {
  return { prefix: webhookPath, isPublic: true, handle: (exchange) => answerWebhook(deps, exchange) };
}

async function answerWebhook({ clusterApi, clock }: WebhookDeps, exchange: Exchange): Promise<HttpResponse> {
  const { method, url, signal } = exchange;
  if (method !== 'POST') throw apiError('MethodNotAllowed', 'a webhook requires POST');
  const [, namespace, name] =
    /^\/([a-z0-9-]{1,63})\/([a-z0-9][a-z0-9.-]{0,62})$/.exec(url.pathname.slice(webhookPath.length)) ?? [];
  if (namespace === undefined || name === undefined) {
    throw apiError('NotFound', `the webhook path is ${webhookPath}/NAMESPACE/NAME`);
  }
  // An unknown repository gets the same check and the same error, so that a client cannot probe for names.
  const token = (await readToken(clusterApi, { namespace, name }, signal)) ?? randomUUID();
  if (!(await isProven(exchange, token))) {
    throw apiError('Forbidden', 'no GitRepository with this name accepts this signature or token');
  }
  const patch = {
    metadata: { annotations: { [syncRequestAnnotation]: new Date(clock.now()).toISOString() } },
  };
  await clusterApi.mergePatch(
    gitRepositories,
    { namespace, name },
    patch,
    { fieldManager: 'muster-webhook' },
    signal,
  );
  return textResponse(202, 'fetch scheduled\n');
}

async function readToken(
  clusterApi: WebhookDeps['clusterApi'],
  place: Required<ObjectName>,
  signal: AbortSignal,
): Promise<string | undefined> {
  const name = (await clusterApi.get(gitRepositories, place, signal))?.spec.webhookSecretName;
  const secret = name === undefined ? undefined : await clusterApi.get(secrets, { ...place, name }, signal);
  const token = decodeSecretText(secret?.data?.['token']).trim();
  return token === '' ? undefined : token;
}

async function isProven(exchange: Exchange, token: string): Promise<boolean> {
  const signature = await signBody(exchange, token);
  const { request } = exchange;
  const sent = signatureHeaders.map((name) => headerOf(request, name)?.replace(/^sha256=/, ''));
  return (
    sent.some((one = '') => isSameSecret(one, signature)) ||
    isSameSecret(headerOf(request, 'x-gitlab-token') ?? '', token)
  );
}

/** Hashes the body as a stream, because a large push exceeds the memory allowed for an unauthenticated client. */
async function signBody({ request, signal }: Exchange, token: string): Promise<string> {
  const hmac = createHmac('sha256', token);
  let bytes = 0;
  for await (const chunk of addAbortSignal<Readable>(signal, request) as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > maxBytes)
      throw apiError('RequestEntityTooLarge', `a webhook body is limited to ${maxBytes} bytes`);
    hmac.update(chunk);
  }
  return hmac.digest('hex');
}
