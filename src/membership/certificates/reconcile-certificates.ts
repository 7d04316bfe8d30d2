import { X509Certificate } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { secrets, type Secret } from '../../api/builtin.ts';
import { findCondition, setCondition, type ConditionText } from '../../api/conditions.ts';
import type { Member, MemberStatus } from '../../api/generated/member.ts';
import { agentComponent } from '../../api/names.ts';
import { keyOf } from '../../api/resource.ts';
import type { ApiServer } from '../../apiserver/api-server.ts';
import { nowLowerBound } from '../../base/clock.ts';
import { describeError } from '../../base/describe-error.ts';
import { isRenewalDue, evaluateExpiry } from '../../reconcilers/certificate-expiry.ts';
import { isAborted, pause } from '../../runtime/backoff.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { createInformer } from '../../runtime/create-informer.ts';
import { createChangeWaiter, type ChangeSource } from '../../runtime/create-change-waiter.ts';
import { createEventRecorder, type EventRecorder } from '../../runtime/record-event.ts';
import { listSubjectAltNames, serveTlsIdentity } from '../authority/served-tls-identity.ts';
import { apiCertificateSecretRef, parseApiCertificateSecret } from '../client/api-certificate-secret.ts';
import { readCertificateChain } from '../client/certificate-chain.ts';
import { withAuthorities, type KubeconfigWithCas } from '../client/kubeconfig-authorities.ts';
import { editOwnStatus } from '../edit-own-status.ts';
import type { KubeconfigEditor } from '../files/kubeconfig-file.ts';
import type { OwnMember } from '../files/member-identity.ts';
import { reissueMemberCertificates } from '../files/reissue-member-certificates.ts';
import { replaceFile } from '../../base/replace-file.ts';
import { renewAuthority } from './renew-authority.ts';
import { withRenewedClientCerts, type KubeconfigUsers } from './renew-users.ts';

export interface CertificatesDeps {
  readonly context: OwnMember;
  readonly apiServer: Pick<ApiServer, 'replaceCertificate' | 'showCustom'>;
  /** Authenticates as a controller. */
  readonly clusterApi: ClusterApi;
  readonly kubeconfig: KubeconfigEditor;
  /** Announces that the time has been corrected. */
  readonly clockChanges?: ChangeSource;
}

/** The custom certificate that is being served to clients. */
interface Shown {
  fingerprint?: string | undefined;
}

const memberCondition = 'CertificateValid';
const customCondition = 'APICertificateValid';
const fieldManager = 'muster-certificates';
// The resync is slow, because certificates are valid for months, and a change to the custom certificate's Secret wakes
// the loop.
const lookEveryMs = 5 * 60_000;
const retryMs = 1_000;

/** Renews this member's certificates, and serves the custom API certificate if there is one. */
export async function reconcileCertificates(deps: CertificatesDeps, signal: AbortSignal): Promise<void> {
  const { context, clusterApi } = deps;
  const { config, clock, random } = context;
  const logger = context.logger.child({ part: 'certificates' });
  const { namespace, name } = apiCertificateSecretRef;
  const scope = { namespace, fieldSelector: `metadata.name=${name}` };
  const informer = createInformer(secrets, { clusterApi, clock, random, logger, scope });
  informer.start(signal);
  const events = createEventRecorder({
    clusterApi,
    component: agentComponent,
    host: config.name,
    clock,
    random,
    logger,
  });
  const telling = events.run(signal);
  const shown: Shown = {};
  // Wait for the informer to sync, or it would appear that there is no custom certificate.
  await Promise.race([informer.synced, pause(clock, lookEveryMs, signal)]);
  using changes = createChangeWaiter([informer, deps.clockChanges ?? []].flat(), clock);
  while (!isAborted(signal)) {
    const isDone = await look(
      deps,
      { brought: informer.get(`${namespace}/${name}`), shown, events },
      signal,
    ).catch((error: unknown) => {
      logger.debug({ reason: describeError(error) }, 'cannot report the state of the certificates, retrying');
      return false;
    });
    await changes.wait(isDone ? lookEveryMs : retryMs, signal);
  }
  await telling;
}

interface Look {
  readonly brought: Secret | undefined;
  readonly shown: Shown;
  readonly events: Pick<EventRecorder, 'record'>;
}

/** Returns false if a part failed and must be retried soon. */
async function look(
  deps: CertificatesDeps,
  { brought, shown, events }: Look,
  signal: AbortSignal,
): Promise<boolean> {
  const { context, clusterApi } = deps;
  const isAuthorityCurrent = await renewAuthorityHere(deps, signal);
  await renewUsers(deps);
  const own = evaluateOwn(deps, await renewOwn(deps));
  const custom = await showCustom(deps, brought, shown);
  const news: ConditionText[] = [];
  const edit = (status: MemberStatus, { metadata }: Member): void => {
    const report = (type: string, conditionText: ConditionText): void => {
      const before = findCondition(status, type);
      const observedGeneration = metadata.generation;
      setCondition(status, { type, ...conditionText, observedGeneration }, context.clock.now());
      // Record no Event for a certificate that is valid from the start.
      const isNews =
        before === undefined ? conditionText.status !== 'True' : before.reason !== conditionText.reason;
      if (isNews) news.push(conditionText);
    };
    report(memberCondition, own);
    status.customCertificateSha256 = shown.fingerprint;
    if (custom !== undefined) report(customCondition, custom);
    else status.conditions = status.conditions?.filter(({ type }) => type !== customCondition);
  };
  const member = await editOwnStatus(clusterApi, { name: context.config.name, fieldManager }, edit, signal);
  if (member === undefined) return false;
  for (const { status, reason, message } of news) {
    events.record(member, status === 'True' ? 'Normal' : 'Warning', reason, message);
  }
  return isAuthorityCurrent;
}

/** Returns the condition for whichever expires first: the member's certificate or the CA's. */
function evaluateOwn({ context: { identity, clock } }: CertificatesDeps, expiresMs: number): ConditionText {
  const authorityMs = new X509Certificate(identity.authority.certPem).validToDate.getTime();
  return authorityMs < expiresMs
    ? evaluateExpiry("the cluster's CA certificate", authorityMs, clock.now())
    : evaluateExpiry("this member's certificate", expiresMs, clock.now());
}

/** Serves the custom certificate until it expires. If the Secret is invalid, the previous certificate stays in use. */
async function showCustom(
  { context, apiServer, kubeconfig }: CertificatesDeps,
  secret: Secret | undefined,
  shown: Shown,
): Promise<ConditionText | undefined> {
  const { identity, clock, logger } = context;
  const trustAnchor = async (anchor: { readonly anchorPem?: string }): Promise<void> => {
    const authorities = { clusterPems: identity.authority.trusted, ...anchor };
    await kubeconfig.edit<KubeconfigWithCas>((file) => withAuthorities(file, authorities));
  };
  if (secret === undefined) {
    if (shown.fingerprint !== undefined) logger.info({}, "serving the cluster's own certificate again");
    apiServer.showCustom(undefined);
    shown.fingerprint = undefined;
    await trustAnchor({});
    return undefined;
  }
  const files = parseApiCertificateSecret(secret);
  const chain = readCertificateChain(files.certPem, files.keyPem, clock.now());
  if ('problem' in chain) {
    const message = `the Secret ${keyOf(secret)} cannot be used: ${chain.problem}`;
    if (chain.isExpired !== true) return { status: 'False', reason: 'Refused', message };
    // Fall back to the cluster's own certificate, which generated kubeconfigs also trust.
    apiServer.showCustom(undefined);
    shown.fingerprint = undefined;
    return { status: 'False', reason: 'Expired', message };
  }
  const { fingerprint, anchorPem, expiresMs } = chain;
  if (shown.fingerprint !== fingerprint) {
    apiServer.showCustom(files);
    logger.info({ fingerprint }, 'serving a custom certificate to clients');
    shown.fingerprint = fingerprint;
  }
  await trustAnchor({ anchorPem });
  return evaluateExpiry(`the certificate for clients (SHA-256 ${fingerprint})`, expiresMs, clock.now());
}

/** Installs the CA's newest certificate on this member. Returns false if that failed, as it does during an election. */
async function renewAuthorityHere(
  { context, apiServer, clusterApi, kubeconfig }: CertificatesDeps,
  signal: AbortSignal,
): Promise<boolean> {
  const { config, dataDir, identity, clock, logger } = context;
  const { authority } = identity;
  // No renewal is needed during a rotation, which replaces the CA anyway.
  if (authority.exchange !== undefined) return true;
  try {
    const certPem = await renewAuthority(authority, { clusterApi, clock }, signal);
    if (certPem === authority.certPem) return true;
    // Write the CA file last: it marks the renewal as done, so a failure before then is retried in the next pass.
    const authorities = { clusterPems: [certPem], keepsOthers: true } as const;
    await kubeconfig.edit<KubeconfigWithCas>((file) => withAuthorities(file, authorities));
    await replaceFile(dataDir.clusterCert, certPem, 0o644);
    const renewed = { certPem, keyPem: authority.keyPem };
    authority.take({ signing: renewed, shown: renewed });
    const shown = { name: config.name, certPem: await readFile(dataDir.memberCert, 'utf8') };
    await serveTlsIdentity(apiServer, identity, shown, clock);
    const until = new X509Certificate(certPem).validToDate.toISOString();
    logger.info({ until }, "the cluster's CA certificate was renewed");
    return true;
  } catch (error) {
    // Not thrown, so that this member still renews its own certificates.
    logger.debug({ reason: describeError(error) }, 'cannot renew the CA certificate yet');
    return false;
  }
}

/**
 * Renews the member's certificate if due, and returns its expiry time. Rereads the file, because it may have been reissued
 * for more addresses.
 */
async function renewOwn({ context, apiServer }: CertificatesDeps): Promise<number> {
  const { dataDir, identity, config, clock, logger } = context;
  const certificate = new X509Certificate(await readFile(dataDir.memberCert, 'utf8'));
  const expiresMs = certificate.validToDate.getTime();
  if (!isRenewalDue(certificate.validFromDate.getTime(), expiresMs, nowLowerBound(clock))) return expiresMs;
  const signed = { name: config.name, hosts: listSubjectAltNames(certificate.toString()) };
  const { certPem } = await reissueMemberCertificates(dataDir, identity, signed, clock);
  await serveTlsIdentity(apiServer, identity, { name: config.name, certPem }, clock);
  const { validToDate } = new X509Certificate(certPem);
  logger.info({ until: validToDate.toISOString() }, 'the certificate of this member was renewed');
  return validToDate.getTime();
}

/** Renews this host's admin certificate. Errors are only logged, so that a broken kubeconfig blocks no other renewal. */
async function renewUsers({ context, kubeconfig }: CertificatesDeps): Promise<void> {
  const { identity, clock, logger } = context;
  const fields = { file: kubeconfig.path };
  try {
    const isRenewed = await kubeconfig.edit<KubeconfigUsers>((file) =>
      withRenewedClientCerts(file, identity.authority, nowLowerBound(clock)),
    );
    if (isRenewed) logger.info(fields, 'the certificate in the kubeconfig of this host was renewed');
  } catch (error) {
    const reason = describeError(error);
    logger.warn({ ...fields, reason }, 'the certificate in the kubeconfig of this host cannot be renewed');
  }
}
