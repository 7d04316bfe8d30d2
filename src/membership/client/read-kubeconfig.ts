import { readFileSync } from 'node:fs';
import path from 'node:path';
import { bufferFromFileOrString, KubeConfig } from '@kubernetes/client-node';
import { defaultNamespace } from '../../api/names.ts';
import type { ApiEndpoint } from '../../runtime/api-connection.ts';

/** What kubeconfig files say together about the current context. */
export interface KubeconfigAccess {
  /**
   * The ways into its cluster, its own first: every context of the same user at a server that the same authority
   * vouches for.
   */
  readonly endpoints: readonly [ApiEndpoint, ...ApiEndpoint[]];
  readonly namespace: string;
}

export function readKubeconfigAccess(files: readonly string[], chosen?: string): KubeconfigAccess {
  const kubeConfig = loadFiles(files);
  if (chosen !== undefined && kubeConfig.getContextObject(chosen) === null)
    throw new Error(`it has no context "${chosen}"`);
  if (chosen !== undefined) kubeConfig.setCurrentContext(chosen);
  const current = readCurrent(kubeConfig, files);
  const { user, namespace } = kubeConfig.getContextObject(kubeConfig.getCurrentContext()) ?? {};
  const others = kubeConfig.getContexts().flatMap((context) => {
    const cluster = kubeConfig.getCluster(context.cluster);
    if (context.user !== user || cluster === null) return [];
    if (findPem(cluster.caFile, cluster.caData) !== current.caPem) return [];
    const { serverName: _own, ...rest } = current;
    return [{ ...rest, server: cluster.server, ...defined({ serverName: cluster.tlsServerName }) }];
  });
  const further = new Map(others.map((one) => [one.server, one]));
  further.delete(current.server);
  return { endpoints: [current, ...further.values()], namespace: namespace ?? defaultNamespace };
}

/** Reads the current context of a kubeconfig file. Exec and OIDC credentials are not understood. */
export function readKubeconfig(file: string): ApiEndpoint {
  return readCurrent(loadFiles([file]), [file]);
}

/** As kubectl merges them: the first file that says something is right. */
function loadFiles(files: readonly string[]): KubeConfig {
  const all = files.map(loadFile);
  const merged = new KubeConfig();
  merged.loadFromOptions({
    clusters: firstOfEachName(all.flatMap((one) => one.getClusters())),
    contexts: firstOfEachName(all.flatMap((one) => one.getContexts())),
    users: firstOfEachName(all.flatMap((one) => one.getUsers())),
    currentContext: all.map((one) => one.getCurrentContext()).find((name) => name),
  });
  return merged;
}

function loadFile(file: string): KubeConfig {
  const kubeConfig = new KubeConfig();
  const text = readFileSync(file, 'utf8');
  // An empty file says nothing, as does /dev/null.
  // What is wrong with an entry matters to whoever uses it, and to nobody else.
  kubeConfig.loadFromString(text.trim() === '' ? '{}' : text, { onInvalidEntry: 'filter' });
  kubeConfig.makePathsAbsolute(path.dirname(file));
  return kubeConfig;
}

function firstOfEachName<T extends { readonly name: string }>(all: readonly T[]): T[] {
  return all.filter(({ name }, index) => all.findIndex((one) => one.name === name) === index);
}

function readCurrent(kubeConfig: KubeConfig, files: readonly string[]): ApiEndpoint {
  const cluster = kubeConfig.getCurrentCluster();
  const caPem = readPem(cluster?.caFile, cluster?.caData);
  if (cluster === null || caPem === undefined) {
    throw new Error(`${files.join(', ')}: no current context with a server and a certificate authority`);
  }
  const { server, tlsServerName } = cluster;
  return { server, caPem, ...readCredentials(kubeConfig), ...defined({ serverName: tlsServerName }) };
}

function readCredentials(kubeConfig: KubeConfig): Pick<ApiEndpoint, 'certPem' | 'keyPem' | 'token'> {
  const user = kubeConfig.getCurrentUser();
  if (user === null) return {};
  const certPem = readPem(user.certFile, user.certData);
  const keyPem = readPem(user.keyFile, user.keyData);
  return { ...defined({ certPem }), ...defined({ keyPem }), ...defined({ token: user.token }) };
}

function readPem(file: string | undefined, base64: string | undefined): string | undefined {
  return bufferFromFileOrString(file, base64)?.toString();
}

/** Of a context that is not the current one: its files may be gone with its cluster. */
function findPem(file: string | undefined, base64: string | undefined): string | undefined {
  try {
    return readPem(file, base64);
  } catch {
    return undefined; // Then it is no way into this cluster.
  }
}

/** Leaves out what is undefined, as exact optional properties want it. */
function defined<K extends string>(values: Record<K, string | undefined>): Partial<Record<K, string>> {
  const entries = Object.entries<string | undefined>(values).filter(([, value]) => value !== undefined);
  return Object.fromEntries(entries) as Partial<Record<K, string>>; // the filter removed the undefined ones
}
