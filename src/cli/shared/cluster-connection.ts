import { commandHeaders } from '../../api/declared/refusals.ts';
import { systemClock } from '../../base/clock.ts';
import type { ApiEndpoint, CredentialSource } from '../../runtime/api-connection.ts';
import { chooseEndpoint } from './choose-endpoint.ts';
import { createClusterApi } from '../../runtime/create-cluster-api.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { readKubeconfigAccess, type KubeconfigAccess } from '../../membership/client/read-kubeconfig.ts';
import { linkEndpoint } from '../../runtime/link-connection.ts';
import { clusterLinkEnvVar } from './cluster-link-env-var.ts';
import { findKubeconfigFiles } from './kubeconfig-files.ts';
import { warningPrinter } from './warning-printer.ts';
import { UsageError } from '../../base/usage-error.ts';

export interface ClusterConnection {
  readonly clusterApi: ClusterApi;
  readonly endpoint: ApiEndpoint;
  /** The default namespace, from the kubeconfig's current context. */
  readonly namespace: string;
  readonly signal: AbortSignal;
  /** The file that the user has named with `--kubeconfig`. */
  readonly kubeconfig?: string | undefined;
}

/** Selects a context other than the current one. */
interface NamedContext {
  readonly file: string | undefined;
  readonly context?: string | undefined;
}

// The default time limit of an interactive command.
const commandMs = 60_000;

/** Runs one command against a cluster, and closes the connections. Without a kubeconfig, uses the files that kubectl would. */
export async function withCluster<T>(
  kubeconfig: NamedContext | string | undefined,
  run: (connection: ClusterConnection) => Promise<T>,
  limitMs = commandMs,
): Promise<T> {
  const { file, context } = typeof kubeconfig === 'object' ? kubeconfig : { file: kubeconfig };
  const { endpoints, namespace } = await signIn(findKubeconfigFiles(file, process.env), context);
  // Started after the credential plugin, which has its own deadline.
  const signal = AbortSignal.timeout(limitMs);
  const own = await chooseEndpoint(endpoints, systemClock, signal);
  const link = process.env[clusterLinkEnvVar] ?? '';
  const reached = link === '' ? own : linkEndpoint(own, link);
  const endpoint = { ...reached, extraHeaders: { ...reached.extraHeaders, ...commandHeaders } };
  const clusterApi = createClusterApi({
    ...endpoint,
    fieldValidation: 'Strict',
    onWarning: warningPrinter.print,
  });
  try {
    return await run({ clusterApi, endpoint, namespace, signal, kubeconfig: file });
  } finally {
    await clusterApi.close();
  }
}

// Some commands connect several times, and each run of a plugin may prompt.
const pluginSources = new Map<string, CredentialSource>();

/** Reads the kubeconfig and fetches its credentials once, so that a failing plugin is not reported as an unreachable member. */
export async function signIn(files: readonly string[], context?: string): Promise<KubeconfigAccess> {
  const { endpoints, namespace, plugin } = loadKubeconfigAccess(files, context);
  const [first, ...others] = endpoints;
  if (plugin === undefined) {
    await first.credentialSource?.get();
    return { endpoints, namespace };
  }
  const { createExecCredentials } = await import('./exec-credentials.ts');
  const key = JSON.stringify(plugin);
  const credentialSource = pluginSources.get(key) ?? createExecCredentials(plugin, systemClock);
  pluginSources.set(key, credentialSource);
  await credentialSource.get();
  const withSource = (endpoint: ApiEndpoint): ApiEndpoint => ({ ...endpoint, credentialSource });
  return { endpoints: [withSource(first), ...others.map(withSource)], namespace };
}

export function loadKubeconfigAccess(files: readonly string[], context?: string): KubeconfigAccess {
  try {
    return readKubeconfigAccess(files, context);
  } catch (error) {
    throw new UsageError(`cannot use the kubeconfig ${files.join(', ')}`, { cause: error });
  }
}
