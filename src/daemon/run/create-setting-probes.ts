import { X509Certificate } from 'node:crypto';
import { secrets } from '../../api/builtin.ts';
import type { SettingProblem } from '../../api/cluster/settings-applied.ts';
import { systemNamespace } from '../../api/names.ts';
import { ovnClientSecret, ovnDatabases, parseClientSecret } from '../../api/network/ovn.ts';
import { viewStore } from '../../apiserver/admission/store-view.ts';
import { discoverProvider } from '../../apiserver/authn/oidc-provider.ts';
import { readClientSecret } from '../../apiserver/authn/oidc-settings.ts';
import type { Clock } from '../../base/clock.ts';
import { createDeadline } from '../../base/deadline.ts';
import { describeError } from '../../base/describe-error.ts';
import { isIsolated } from '../../base/isolation.ts';
import { dialProxy } from '../../base/net/outbound/dial.ts';
import { raceWithAbort } from '../../base/race-with-abort.ts';
import { sanitizeAndTruncateLine } from '../../base/sanitize-line.ts';
import type { StoreReader } from '../../consensus/store/store.ts';
import { connectToLeader } from '../../controllers/ovn/ovsdb-connection.ts';
import { findDnsHook } from '../../membership/acme/dns-hook.ts';
import type { ProbedSettings } from '../../membership/settings/check-cluster-settings.ts';
import { readProxySettings } from './read-proxy-settings.ts';

interface ProbeDeps {
  readonly store: StoreReader;
  readonly clock: Clock;
  readonly dataRoot: string;
}

/** Throws if the setting does not work. */
type Probe = readonly [field: string, reason: string, run: (signal: AbortSignal) => unknown];

const answerMs = 8_000;
const maxChars = 400;

/** Returns a function that tries what the Cluster's settings name, with the code that uses it later. */
export function createSettingProbes(deps: ProbeDeps) {
  return async (settings: ProbedSettings, signal: AbortSignal): Promise<readonly SettingProblem[]> => {
    // A simulated cluster has the manifests of a real one, whose servers it must not contact.
    const probes = isIsolated() ? [] : listProbes(settings, deps);
    const results = await Promise.all(
      probes.map(async ([field, reason, run]) => {
        using deadline = createDeadline(deps.clock, answerMs, 'waiting for an answer', signal);
        try {
          await raceWithAbort(Promise.resolve(run(deadline.signal)), deadline.signal);
          return [];
        } catch (error) {
          signal.throwIfAborted();
          const text = sanitizeAndTruncateLine(describeError(error), maxChars);
          return [{ reason, message: text.includes(`spec.${field}`) ? text : `spec.${field}: ${text}` }];
        }
      }),
    );
    return results.flat();
  };
}

function listProbes(
  { acme, oidc, ovn, proxy }: ProbedSettings,
  { store, dataRoot }: ProbeDeps,
): readonly Probe[] {
  const when = <T>(
    value: T | undefined,
    field: string,
    reason: string,
    run: (value: T, signal: AbortSignal) => unknown,
  ): Probe[] => (value === undefined ? [] : [[field, reason, (signal) => run(value, signal)]]);
  return [
    ...(['http', 'https'] as const).flatMap((scheme) =>
      when(proxy?.[scheme], `proxy.${scheme}`, 'ProxyUnreachable', async (origin, signal) =>
        (await dialProxy({ origin }, signal)).destroy(),
      ),
    ),
    ...when(proxy, 'proxy.credentialsSecretName', 'SecretNotFound', () =>
      readProxySettings(store).readCredentials?.(),
    ),
    ...when(oidc, 'oidc', 'ProviderUnreachable', (settings) => discoverProvider(settings)),
    ...when(oidc, 'oidc.clientSecretName', 'SecretNotFound', (settings) => readClientSecret(store, settings)),
    // These two would otherwise fail only at the next renewal.
    ...when(acme?.caBundle, 'acme.caBundle', 'InvalidValue', requireCertificate),
    ...when(acme?.dnsHook, 'acme.dnsHook', 'HookUnusable', (hook) => findDnsHook(dataRoot, hook)),
    ...(['northbound', 'southbound'] as const).flatMap((database) =>
      when(ovn?.[database], `ovn.${database}`, 'OVNUnreachable', async (remotes, signal) => {
        const secret = viewStore(store).get(secrets, { namespace: systemNamespace, name: ovnClientSecret });
        const tls = remotes.some((one) => one.startsWith('ssl:'))
          ? parseClientSecret(secret?.data)
          : undefined;
        using _connection = await connectToLeader(remotes, ovnDatabases[database].schema, tls, signal);
      }),
    ),
  ];
}

function requireCertificate(pem: string): X509Certificate | undefined {
  try {
    return pem === '' ? undefined : new X509Certificate(pem);
  } catch {
    throw new Error('it contains no certificate in PEM');
  }
}
