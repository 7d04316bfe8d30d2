import { readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { defaultNamespace } from '../../api/names.ts';
import { asObject, isJsonObject } from '../../base/json-object.ts';
import type { ApiEndpoint, CredentialSource } from '../../runtime/api-connection.ts';
import { parseUserSettings, readText, type ExecPlugin, type UserSettings } from './kubeconfig-user.ts';
import { readKubeconfigDocument } from './read-kubeconfig-document.ts';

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

type Server = Pick<ApiEndpoint, 'caPem' | 'server' | 'serverName'>;

const execExtension = 'client.authentication.k8s.io/exec';
const noEntry: KubeconfigEntry = { fields: {}, directory: '' };

interface KubeconfigDocument {
  readonly content: unknown;
  /** The file's directory, against which relative paths are resolved. */
  readonly directory: string;
}

/** An entry of `clusters`, `contexts` or `users` as it is written. */
interface KubeconfigEntry {
  readonly fields: Readonly<Record<string, unknown>>;
  readonly directory: string;
}

interface MergedKubeconfig {
  readonly currentContext: string | undefined;
  readonly clusters: ReadonlyMap<unknown, KubeconfigEntry>;
  readonly contexts: ReadonlyMap<unknown, KubeconfigEntry>;
  readonly users: ReadonlyMap<unknown, KubeconfigEntry>;
}

export function readKubeconfigAccess(files: readonly string[], chosen?: string): KubeconfigAccess {
  const { clusters, contexts, users, currentContext } = loadFiles(files);
  const name = chosen ?? currentContext;
  if (name === undefined)
    throw new Error('it has no current context; choose one with "kubectl config use-context"');
  const context = findEntry(contexts, 'context', name).fields;
  const cluster = findEntry(clusters, 'cluster', context['cluster']);
  const own = readServer(cluster);
  const { login, plugin } = readUser(users.get(context['user']) ?? noEntry, context['user']);
  const others = [...contexts.values()]
    .filter(({ fields }) => fields['user'] === context['user'])
    .flatMap(({ fields }) => findServer(clusters.get(fields['cluster']) ?? noEntry) ?? [])
    .filter(({ caPem, server }) => caPem === own.caPem && server !== own.server);
  const further = new Map(others.map((one) => [one.server, { ...one, ...login }]));
  return {
    endpoints: [{ ...own, ...login }, ...further.values()],
    namespace: readText(context, 'namespace') ?? defaultNamespace,
    ...(plugin && { plugin: { ...plugin, cluster: describeCluster(own, cluster) } }),
  };
}

/** Reads the current context of a kubeconfig file, for callers that run no exec plugin, such as musterd. */
export function readKubeconfig(file: string): ApiEndpoint {
  const { endpoints, plugin } = readKubeconfigAccess([file]);
  if (plugin !== undefined)
    throw new Error(`${file}: exec credentials are not supported here; use a client certificate or a token`);
  return endpoints[0];
}

function loadFiles(files: readonly string[]): MergedKubeconfig {
  return mergeKubeconfigs(
    files.map((file) => ({ content: readKubeconfigDocument(file), directory: path.dirname(file) })),
  );
}

function findEntry(entries: MergedKubeconfig['contexts'], kind: string, name: unknown): KubeconfigEntry {
  const entry = entries.get(name);
  if (entry !== undefined) return entry;
  throw new Error(`it has no ${kind} ${JSON.stringify(name ?? '')}`);
}

function readServer(cluster: KubeconfigEntry): Server {
  const server = readText(cluster.fields, 'server')?.replace(/\/$/, '') ?? '';
  if (!/^https?:/i.test(server) || !URL.canParse(server))
    throw new Error(`server must be a URL such as https://HOST:8443, not "${server}"`);
  const caPem = readPem(cluster, 'certificate-authority');
  if (caPem === undefined)
    throw new Error(
      `${server} needs certificate-authority or certificate-authority-data; insecure-skip-tls-verify is not supported`,
    );
  return { server, caPem, ...defined({ serverName: readText(cluster.fields, 'tls-server-name') }) };
}

/** Like `readServer`, but returns undefined on error. The files of a context other than the current one may be gone. */
function findServer(cluster: KubeconfigEntry): Server | undefined {
  try {
    return readServer(cluster);
  } catch {
    return undefined;
  }
}

function describeCluster({ server, serverName, caPem }: Server, { fields }: KubeconfigEntry): object {
  return {
    server,
    'tls-server-name': serverName,
    'certificate-authority-data': Buffer.from(caPem).toString('base64'),
    config: listNamed(fields, 'extensions').find(({ name }) => name === execExtension)?.['extension'] ?? null,
  };
}

function readUser(
  user: KubeconfigEntry,
  name: unknown,
): { readonly login: Omit<ApiEndpoint, keyof Server>; readonly plugin: ExecPlugin | undefined } {
  const { token, tokenFile, plugin, impersonation } = readUserSettings(user, name);
  const login = {
    ...defined({ certPem: readPem(user, 'client-certificate'), keyPem: readPem(user, 'client-key'), token }),
    ...(tokenFile === undefined ? {} : { credentialSource: followTokenFile(tokenFile) }),
    ...(impersonation && { extraHeaders: impersonation }),
  };
  return { login, plugin };
}

function readUserSettings({ fields, directory }: KubeconfigEntry, name: unknown): UserSettings {
  try {
    return parseUserSettings(fields, directory);
  } catch (cause) {
    throw new Error(`user "${String(name)}"`, { cause });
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

/** Reads PEM from the file that `field` names, or else from `field`-data. */
function readPem({ fields, directory }: KubeconfigEntry, field: string): string | undefined {
  const file = readText(fields, field);
  if (file !== undefined) return readFileSync(path.resolve(directory, file), 'utf8');
  const data = readText(fields, `${field}-data`);
  return data === undefined ? undefined : Buffer.from(data, 'base64').toString();
}

/** Drops undefined values, as exactOptionalPropertyTypes requires. */
function defined<K extends string>(values: Record<K, string | undefined>): Partial<Record<K, string>> {
  const entries = Object.entries<string | undefined>(values).filter(([, value]) => value !== undefined);
  return Object.fromEntries(entries) as Partial<Record<K, string>>; // the filter removed the undefined ones
}

/**
 * Merges kubeconfigs as kubectl does: the first document that has a name, or a current context, wins. Entries are validated only
 * when they are used. client-node can merge too, but loading it takes longer than the rest of a command.
 */
function mergeKubeconfigs(documents: readonly KubeconfigDocument[]): MergedKubeconfig {
  return {
    currentContext: documents
      .map(({ content }) => asObject(content)['current-context'])
      .find((name): name is string => typeof name === 'string' && name !== ''),
    clusters: mergeEntries(documents, 'cluster'),
    contexts: mergeEntries(documents, 'context'),
    users: mergeEntries(documents, 'user'),
  };
}

function mergeEntries(documents: readonly KubeconfigDocument[], kind: string): Map<unknown, KubeconfigEntry> {
  const entries = new Map<unknown, KubeconfigEntry>();
  for (const { content, directory } of documents) {
    for (const { name, [kind]: fields } of listNamed(content, `${kind}s`)) {
      if (!entries.has(name)) entries.set(name, { fields: asObject(fields), directory });
    }
  }
  return entries;
}

function listNamed(parent: unknown, field: string): readonly KubeconfigEntry['fields'][] {
  const list = asObject(parent)[field];
  return Array.isArray(list) ? list.filter(isJsonObject).filter(({ name }) => (name ?? '') !== '') : [];
}
