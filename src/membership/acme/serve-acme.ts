import { secrets, type Secret } from '../../api/builtin.ts';
import { acmeSettings, type AcmeSettings } from '../../api/cluster/acme.ts';
import { findCondition, setCondition, type ConditionText } from '../../api/conditions.ts';
import type { Member, MemberStatus } from '../../api/generated/member.ts';
import { clusters, members } from '../../api/generated/resources.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { clusterName } from '../../api/names.ts';
import { keyOf, type ObjectName, type Resource } from '../../api/resource.ts';
import type { ApiServer } from '../../apiserver/api-server.ts';
import { describeError } from '../../base/describe-error.ts';
import { raceWithAbort } from '../../base/race-with-abort.ts';
import { isAborted } from '../../runtime/backoff.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { createInformer } from '../../runtime/create-informer.ts';
import { createChangeWaiter } from '../../runtime/create-change-waiter.ts';
import { parseAddress } from '../client/address.ts';
import { editOwnStatus } from '../edit-own-status.ts';
import type { OwnMember } from '../files/member-identity.ts';
import {
  accountSecretRef,
  certificateSecretRef,
  readIssuedCertificate,
  readThumbprint,
} from './acme-secrets.ts';
import { createChallengeListener } from './challenge-listener.ts';

export interface ServeAcmeDeps {
  readonly context: Pick<OwnMember, 'clock' | 'config' | 'logger' | 'random'>;
  readonly apiServer: Pick<ApiServer, 'showIssued'>;
  /** Authenticates as a controller. */
  readonly clusterApi: ClusterApi;
}

const conditionType = 'ACMECertificateShown';
const lookEveryMs = 5 * 60_000;
const retryMs = 5_000;

/**
 * Runs on every member. Answers HTTP-01 challenges and serves the certificate that the leader obtained. Open connections
 * keep their certificate.
 */
export async function serveAcme(deps: ServeAcmeDeps, signal: AbortSignal): Promise<void> {
  const { clock, config } = deps.context;
  const cluster = follow(deps, clusters, { name: clusterName }, signal);
  const member = follow(deps, members, { name: config.name }, signal);
  const account = follow(deps, secrets, accountSecretRef, signal);
  const issued = follow(deps, secrets, certificateSecretRef, signal);
  using changes = createChangeWaiter([cluster, member, issued], clock);
  const listener = createChallengeListener(() => readThumbprint(account.get()));
  try {
    // Wait for the informers to sync, or ACME would appear to be disabled.
    await raceWithAbort(Promise.all([cluster.synced, member.synced, issued.synced]), signal);
    while (!isAborted(signal)) {
      const settings = acmeSettings(cluster.get());
      const isAsked = settings.domains.length > 0 && settings.agreeToTerms && settings.dnsHook === undefined;
      const closed = await listener.listenAt(isAsked ? settings.httpPort : undefined).catch(describeError);
      const shown = show(deps, settings, issued.get(), member.get());
      const conditionText: ConditionText | undefined =
        typeof closed === 'string'
          ? {
              status: 'False',
              reason: 'PortInUse',
              message: `HTTP-01 challenges cannot be answered here: ${closed}`,
            }
          : shown;
      const isTold = await report(deps, member.get(), conditionText, signal);
      await changes.wait(isTold && closed === undefined ? lookEveryMs : retryMs, signal);
    }
  } finally {
    await listener.listenAt(undefined);
  }
}

function follow<T extends KubernetesObject>(
  { context: { clock, random, logger }, clusterApi }: ServeAcmeDeps,
  resource: Resource<T>,
  { name, namespace }: ObjectName,
  signal: AbortSignal,
) {
  const scope = { fieldSelector: `metadata.name=${name}`, ...(namespace === undefined ? {} : { namespace }) };
  const informer = createInformer(resource, {
    clusterApi,
    clock,
    random,
    logger: logger.child({ part: 'acme' }),
    scope,
  });
  informer.start(signal);
  return {
    synced: informer.synced,
    get: () => informer.list()[0],
    subscribe: (changed: () => void) => informer.subscribe(changed),
  };
}

function show(
  { apiServer, context }: ServeAcmeDeps,
  { domains }: AcmeSettings,
  secret: Secret | undefined,
  member: Member | undefined,
): ConditionText | undefined {
  const issued =
    domains.length > 0 && secret !== undefined && member !== undefined
      ? readIssuedCertificate(secret, context.clock.now())
      : undefined;
  if (issued === undefined || 'problem' in issued) {
    apiServer.showIssued(undefined);
    if (issued === undefined || secret === undefined) return undefined;
    return {
      status: 'False',
      reason: issued.isExpired === true ? 'Expired' : 'Refused',
      message: `the Secret ${keyOf(secret)} cannot be used: ${issued.problem}`,
    };
  }
  const except = listOwnNames(member);
  apiServer.showIssued({ certPem: issued.certPem, keyPem: issued.keyPem, except });
  const taken = except.find((name) => issued.domains.includes(name));
  if (taken === undefined)
    return {
      status: 'True',
      reason: 'Shown',
      message: `it serves the certificate with SHA-256 ${issued.fingerprint}`,
    };
  const message = `${taken} is an address of this member, where kubeconfigs expect the cluster's own CA; use different names for the two`;
  return { status: 'False', reason: 'NameInUse', message };
}

/** Returns the member's host names, which keep the cluster's certificate: generated kubeconfigs trust only the cluster's CA. */
function listOwnNames(member: Member | undefined): readonly string[] {
  const { address = '', clientAddresses = [] } = member?.spec ?? {};
  return [address, ...clientAddresses]
    .map(parseAddress)
    .flatMap((one) => (one.problem === undefined ? [one.host.toLowerCase()] : []));
}

/** Writes the condition to the Member. Returns false if the write must be retried. */
async function report(
  { clusterApi, context }: ServeAcmeDeps,
  member: Member | undefined,
  conditionText: ConditionText | undefined,
  signal: AbortSignal,
): Promise<boolean> {
  if (member === undefined || findCondition(member.status, conditionType)?.message === conditionText?.message)
    return true;
  const edit = (status: MemberStatus): void => {
    if (conditionText === undefined)
      status.conditions = status.conditions?.filter(({ type }) => type !== conditionType);
    else setCondition(status, { type: conditionType, ...conditionText }, context.clock.now());
  };
  try {
    return (
      (await editOwnStatus(
        clusterApi,
        { name: member.metadata.name, fieldManager: 'muster-acme' },
        edit,
        signal,
      )) !== undefined
    );
  } catch {
    return false; // A loss of quorum is reported elsewhere.
  }
}
