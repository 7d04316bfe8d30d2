import type { Authorization, Client, Order } from 'acme-client';
import type { AcmeSettings } from '../../api/cluster/acme.ts';
import type { Clock } from '../../base/clock.ts';
import { createDeadline } from '../../base/deadline.ts';
import { describeError } from '../../base/describe-error.ts';
import { isJsonObject } from '../../base/json-object.ts';
import type { Logger } from '../../base/logger.ts';
import type { CertificateFiles } from '../client/api-certificate-secret.ts';
import { createPrivateKeyPem } from '../pki/keys.ts';
import type { DnsHook, TxtRecord } from './dns-hook.ts';
import { openAcmeClient } from './open-acme-client.ts';

export interface OrderDeps {
  readonly dnsHook: DnsHook;
  readonly clock: Clock;
  readonly logger: Logger;
}

interface Ordering extends OrderDeps {
  readonly settings: AcmeSettings;
  readonly authority: Client;
  readonly signal: AbortSignal;
}

const orderMs = 10 * 60_000;
const look = { firstMs: 500, longestMs: 10_000 };
// Time for the members to open their challenge port: they see new settings and the account no earlier than the leader.
const membersMs = 2_000;
const cleanupMs = 5_000;

/** Makes one attempt to order a certificate, with a new key. The caller must validate the result. */
export async function orderCertificate(
  settings: AcmeSettings,
  accountKey: string,
  deps: OrderDeps,
  parent: AbortSignal,
): Promise<CertificateFiles> {
  const { domains, email, dnsWaitSeconds } = settings;
  using deadline = createDeadline(
    deps.clock,
    orderMs + dnsWaitSeconds * 1_000,
    'waiting for the ACME server',
    parent,
  );
  const { signal } = deadline;
  const session = await openAcmeClient(settings, accountKey, deps.clock, signal);
  const { authority } = session;
  const ordering = { ...deps, settings, authority, signal };
  try {
    await authority.createAccount({
      termsOfServiceAgreed: true,
      // Send `contact` even if empty: for an existing account the library resends this as an update, which the CA rejects
      // without that field.
      contact: email === undefined ? [] : [`mailto:${email}`],
    });
    const order = await authority.createOrder({
      identifiers: domains.map((value) => ({ type: 'dns', value })),
    });
    if (order.authorizations.length > domains.length)
      throw new Error('the ACME server requires more authorizations than there are domains');
    await prove(ordering, order, parent);
    const keyPem = createPrivateKeyPem();
    await authority.finalizeOrder(order, await session.createRequest(domains, keyPem));
    return { certPem: await authority.getCertificate(await waitForOrder(ordering, order, 'valid')), keyPem };
  } catch (error) {
    signal.throwIfAborted();
    throw error;
  }
}

async function prove(ordering: Ordering, order: Order, parent: AbortSignal): Promise<void> {
  const {
    authority,
    settings: { dnsHook: hook, dnsWaitSeconds },
    clock,
    signal,
  } = ordering;
  const open = (await authority.getAuthorizations(order)).filter(({ status }) => status === 'pending');
  const proofs = open.map((authorization) => chooseProof(ordering.settings, authorization));
  await using records = new AsyncDisposableStack();
  for (const { domain, challenge } of proofs) {
    if (hook === undefined) break;
    const record = {
      name: `_acme-challenge.${domain}.`,
      value: await authority.getChallengeKeyAuthorization(challenge),
    };
    // Register the cleanup first, because a hook that fails may already have created the record.
    records.defer(() => cleanUp(ordering, hook, record, parent));
    await ordering.dnsHook(hook, 'present', record, signal);
  }
  if (proofs.length > 0) await clock.sleep(hook === undefined ? membersMs : dnsWaitSeconds * 1_000, signal);
  for (const { challenge } of proofs) await authority.completeChallenge(challenge);
  await waitForOrder(ordering, order, 'ready');
}

/** Selects the challenge. The domain is passed to a hook that can change DNS, so it must be one that we requested. */
function chooseProof({ domains, dnsHook }: AcmeSettings, { identifier, challenges }: Authorization) {
  const domain = domains.map((one) => one.replace(/^\*\./, '')).find((one) => one === identifier.value);
  if (domain === undefined)
    throw new Error('the ACME server requires an authorization for a name that was not requested');
  const type = dnsHook === undefined ? 'http-01' : 'dns-01';
  const challenge = challenges.find((one) => one.type === type);
  if (challenge === undefined)
    throw new Error(`the ACME server offers no ${type.toUpperCase()} challenge for ${domain}`);
  return { domain, challenge };
}

/** Removes the TXT record, even after the order was aborted. In that case the hook gets only a short timeout. */
async function cleanUp(
  { dnsHook, clock, logger }: Ordering,
  hook: string,
  record: TxtRecord,
  parent: AbortSignal,
): Promise<void> {
  using brief = createDeadline(clock, cleanupMs, 'removing a record');
  await dnsHook(hook, 'cleanup', record, parent.aborted ? brief.signal : parent).catch((error: unknown) => {
    logger.warn(
      { record: record.name, reason: describeError(error) },
      'a TXT record may have been left behind',
    );
  });
}

async function waitForOrder(ordering: Ordering, order: Order, wanted: 'ready' | 'valid'): Promise<Order> {
  const { authority, clock, signal } = ordering;
  for (let ms = look.firstMs; ; ms = Math.min(2 * ms, look.longestMs)) {
    const latest = await authority.getOrder(order);
    if (latest.status === wanted) return latest;
    if (latest.status !== 'pending' && latest.status !== 'processing')
      throw new Error(await explain(authority, latest));
    await clock.sleep(ms, signal);
  }
}

async function explain(authority: Client, order: Order): Promise<string> {
  const authorizations = await authority.getAuthorizations(order);
  const errors = [
    ...authorizations.flatMap(({ challenges }) => challenges.map(({ error }) => error)),
    order.error,
  ];
  const detail = errors
    .map((error) => (isJsonObject(error) ? error['detail'] : undefined))
    .find((one) => typeof one === 'string');
  return `the ACME server refused the order: ${detail ?? 'it gave no reason'}`;
}
