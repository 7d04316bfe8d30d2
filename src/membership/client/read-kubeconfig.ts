import { readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import type { RequestOptions } from 'node:https';
import path from 'node:path';
import { bufferFromFileOrString, KubeConfig, loadYaml } from '@kubernetes/client-node';
import { defaultNamespace } from '../../api/names.ts';
import { isJsonObject } from '../../base/json-object.ts';
import { decodeLeniently } from '../../documents/decode-text.ts';
import type { ApiEndpoint, Credentials, CredentialSource } from '../../runtime/api-connection.ts';
import { parseUserSettings, type ExecPlugin, type UserSettings } from './kubeconfig-user.ts';

export interface KubeconfigPlugin extends ExecPlugin {
  /** `spec.cluster` of the ExecCredential, for a plugin with `provideClusterInfo`. */
  readonly cluster: object;
}

/** The current context of the merged kubeconfig files. */
export interface KubeconfigAccess {
  /** The context's own endpoint, followed by those of other contexts with the same user and CA. */
  readonly endpoints: readonly [ApiEndpoint, ...ApiEndpoint[]];
  readonly namespace: string;
  /** The credential plugin, if the endpoints have no credentials. Reading a kubeconfig never runs it. */
  readonly plugin?: KubeconfigPlugin;
}

/** An entry of `users` or `clusters` as it is written, with the directory of its file. */
interface RawEntry {
  readonly fields: Readonly<Record<string, unknown>>;
  readonly directory: string;
}

const execExtension = 'client.authentication.k8s.io/exec';

type FindRaw = (kind: 'cluster' | 'user', name: string | undefined) => RawEntry | undefined;

export function readKubeconfigAccess(files: readonly string[], chosen?: string): KubeconfigAccess {
  const { kubeConfig, findRaw } = loadFiles(files);
  if (chosen !== undefined && kubeConfig.getContextObject(chosen) === null)
    throw new Error(`it has no context "${chosen}"`);
  if (chosen !== undefined) kubeConfig.setCurrentContext(chosen);
  const { current, plugin } = readCurrent(kubeConfig, findRaw, files);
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
  return {
    endpoints: [current, ...further.values()],
    namespace: namespace ?? defaultNamespace,
    ...(plugin && { plugin }),
  };
}

/** Reads the current context of a kubeconfig file, for callers that run no exec plugin, such as musterd. */
export function readKubeconfig(file: string): ApiEndpoint {
  const { endpoints, plugin } = readKubeconfigAccess([file]);
  if (plugin !== undefined)
    throw new Error(`${file}: exec credentials are not supported here; use a client certificate or a token`);
  return endpoints[0];
}

/** Returns a function that has client-node run the program, unless the credentials from its last run are still valid. */
export function createExecAuthenticator(
  exec: Pick<ExecPlugin, 'args' | 'command' | 'env'>,
): () => Promise<Credentials> {
  const kubeConfig = new KubeConfig();
  // Only the credentials are taken from the options, so the server is never contacted.
  const cluster = { name: 'unused', server: 'https://unused.invalid', skipTLSVerify: false };
  kubeConfig.loadFromClusterAndUser(cluster, { name: 'plugin', exec });
  return async () => {
    const headers: Record<string, string> = {};
    const options: RequestOptions = { headers };
    await kubeConfig.applyToHTTPSOptions(options);
    const asText = (pem: unknown): string | undefined => (typeof pem === 'string' ? pem : undefined);
    const token = headers['Authorization']?.replace(/^Bearer /, '');
    return defined({ token, certPem: asText(options.cert), keyPem: asText(options.key) });
  };
}

/** PowerShell's `>` writes UTF-16, which kubectl reads. */
export function readKubeconfigText(file: string): string {
  return decodeLeniently(readFileSync(file)).text;
}

/** As kubectl merges them: the first file that says something is right. */
function loadFiles(files: readonly string[]): { readonly kubeConfig: KubeConfig; readonly findRaw: FindRaw } {
  const texts = files.map((file) => {
    const text = readKubeconfigText(file);
    // An empty file says nothing, as does /dev/null.
    return { text: text.trim() === '' ? '{}' : text, directory: path.dirname(file) };
  });
  const all = texts.map(({ text, directory }) => loadText(text, directory));
  const documents = texts.map(({ text, directory }) => ({ content: loadYaml<unknown>(text), directory }));
  const findRaw: FindRaw = (kind, name) =>
    documents.flatMap(({ content, directory }) => {
      const entry = findNamed(content, `${kind}s`, name);
      return entry === undefined ? [] : [{ fields: isJsonObject(entry[kind]) ? entry[kind] : {}, directory }];
    })[0];
  const merged = new KubeConfig();
  merged.loadFromOptions({
    clusters: firstOfEachName(all.flatMap((one) => one.getClusters())),
    contexts: firstOfEachName(all.flatMap((one) => one.getContexts())),
    users: firstOfEachName(all.flatMap((one) => one.getUsers())),
    currentContext: all.map((one) => one.getCurrentContext()).find((name) => name),
  });
  return { kubeConfig: merged, findRaw };
}

function findNamed(parent: unknown, field: string, name: string | undefined): RawEntry['fields'] | undefined {
  const list = isJsonObject(parent) ? parent[field] : undefined;
  if (name === undefined || !Array.isArray(list)) return undefined;
  return list.filter(isJsonObject).find((entry) => entry['name'] === name);
}

function loadText(text: string, directory: string): KubeConfig {
  const kubeConfig = new KubeConfig();
  // What is wrong with an entry matters to whoever uses it, and to nobody else.
  kubeConfig.loadFromString(text, { onInvalidEntry: 'filter' });
  kubeConfig.makePathsAbsolute(directory);
  return kubeConfig;
}

function firstOfEachName<T extends { readonly name: string }>(all: readonly T[]): T[] {
  return all.filter(({ name }, index) => all.findIndex((one) => one.name === name) === index);
}

function readCurrent(
  kubeConfig: KubeConfig,
  findRaw: FindRaw,
  files: readonly string[],
): { readonly current: ApiEndpoint; readonly plugin?: KubeconfigPlugin } {
  const cluster = kubeConfig.getCurrentCluster();
  const caPem = readPem(cluster?.caFile, cluster?.caData);
  if (cluster === null || caPem === undefined) {
    throw new Error(`${files.join(', ')}: no current context with a server and a certificate authority`);
  }
  const { server, tlsServerName } = cluster;
  const { tokenFile, plugin, impersonation } = readUserSettings(kubeConfig, findRaw);
  const credentials = readCredentials(kubeConfig);
  const current = {
    ...{ server, caPem, ...credentials, ...defined({ serverName: tlsServerName }) },
    ...(tokenFile === undefined ? {} : { credentialSource: followTokenFile(tokenFile) }),
    ...(impersonation && { extraHeaders: impersonation }),
  };
  if (plugin === undefined) return { current };
  return {
    current,
    plugin: { ...plugin, cluster: describeCluster(current, findRaw('cluster', cluster.name)) },
  };
}

function describeCluster({ server, serverName, caPem }: ApiEndpoint, raw: RawEntry | undefined): object {
  return {
    server,
    'tls-server-name': serverName,
    'certificate-authority-data': Buffer.from(caPem).toString('base64'),
    config: findNamed(raw?.fields, 'extensions', execExtension)?.['extension'] ?? null,
  };
}

function readUserSettings(kubeConfig: KubeConfig, findRaw: FindRaw): UserSettings {
  const name = kubeConfig.getContextObject(kubeConfig.getCurrentContext())?.user;
  const { fields = {}, directory = '' } = findRaw('user', name) ?? {};
  try {
    return parseUserSettings(fields, directory);
  } catch (cause) {
    throw new Error(`user "${name ?? ''}"`, { cause });
  }
}

/** Reads the file for each request, because whatever writes it replaces the token before it expires. */
function followTokenFile(file: string): CredentialSource {
  return {
    async get() {
      const token = (await readFile(file, 'utf8')).trim();
      if (token === '') throw new Error(`tokenFile ${file} is empty`);
      return { token };
    },
  };
}

function readCredentials(kubeConfig: KubeConfig): Credentials {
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
