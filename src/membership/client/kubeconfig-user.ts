import path from 'node:path';
import { isJsonObject } from '../../base/json-object.ts';

const execVersions = ['client.authentication.k8s.io/v1', 'client.authentication.k8s.io/v1beta1'];
const interactiveModes = ['Never', 'IfAvailable', 'Always'] as const;
const unsupportedLogins = {
  'auth-provider': 'use an exec plugin, such as kubelogin for OIDC',
  username: 'use a token, a client certificate or an exec plugin',
  password: 'use a token, a client certificate or an exec plugin',
};
const unsupportedImpersonation = {
  'as-uid': 'the API impersonates only with as and as-groups',
  'as-user-extra': 'the API impersonates only with as and as-groups',
};

/** `users[].user.exec`: a program that prints credentials. */
export interface ExecPlugin {
  readonly apiVersion: string;
  readonly command: string;
  readonly args: readonly string[];
  readonly env: readonly { readonly name: string; readonly value: string }[];
  readonly interactiveMode: (typeof interactiveModes)[number];
  readonly provideClusterInfo: boolean;
  readonly installHint: string | undefined;
}

export interface UserSettings {
  readonly token: string | undefined;
  readonly tokenFile: string | undefined;
  readonly plugin: ExecPlugin | undefined;
  readonly impersonation: Readonly<Record<string, string>> | undefined;
}

type Fields = Readonly<Record<string, unknown>>;

/** Throws on invalid or unsupported settings. Relative paths are resolved against `directory`, that of the kubeconfig. */
export function parseUserSettings(user: Fields, directory: string): UserSettings {
  // As in kubectl, a token or client certificate takes precedence, so an unsupported login method beside it is ignored.
  const hasLogin = ['token', 'tokenFile', 'client-certificate', 'client-certificate-data'].some((field) =>
    isSet(user[field]),
  );
  for (const [field, advice] of Object.entries({
    ...(hasLogin ? {} : unsupportedLogins),
    ...unsupportedImpersonation,
  }))
    if (isSet(user[field])) throw new Error(`${field} is not supported; ${advice}`);
  // The @kubernetes/client-node library spells the field `token-file`.
  const tokenFile = readText(user, 'tokenFile') ?? readText(user, 'token-file');
  const { exec } = user;
  return {
    token: readText(user, 'token'),
    tokenFile: tokenFile === undefined ? undefined : path.resolve(directory, tokenFile),
    plugin: hasLogin || exec === undefined || exec === null ? undefined : parsePlugin(exec, directory),
    impersonation: parseImpersonation(user),
  };
}

function parseImpersonation(user: Fields): UserSettings['impersonation'] {
  const name = readText(user, 'as');
  const groups = readTexts(user, 'as-groups');
  if (name === undefined && groups.length > 0) throw new Error('as-groups needs a user name in as');
  if (name === undefined) return undefined;
  return { 'impersonate-user': name, ...(groups.length > 0 ? { 'impersonate-group': groups.join() } : {}) };
}

function parsePlugin(exec: unknown, directory: string): ExecPlugin {
  if (!isJsonObject(exec)) throw new Error('exec must be an object');
  const command = readText(exec, 'command', 'exec.');
  if (command === undefined) throw new Error('exec.command is missing');
  const apiVersion = readText(exec, 'apiVersion', 'exec.') ?? '';
  if (!execVersions.includes(apiVersion))
    throw new Error(`exec.apiVersion must be ${execVersions.join(' or ')}, not "${apiVersion}"`);
  // As in kubectl, only v1beta1 has a default.
  const mode = exec['interactiveMode'] ?? (apiVersion.endsWith('beta1') ? 'IfAvailable' : undefined);
  const interactiveMode = interactiveModes.find((one) => one === mode);
  if (interactiveMode === undefined)
    throw new Error(`exec.interactiveMode must be one of ${interactiveModes.join(', ')}`);
  return {
    apiVersion,
    // A name without a slash is looked up in PATH.
    command: command.includes('/') ? path.resolve(directory, command) : command,
    args: readTexts(exec, 'args', 'exec.'),
    env: parseVariables(exec['env'] ?? []),
    interactiveMode,
    provideClusterInfo: exec['provideClusterInfo'] === true,
    installHint: readText(exec, 'installHint', 'exec.'),
  };
}

function parseVariables(list: unknown): ExecPlugin['env'] {
  const problem = 'exec.env must be a list of objects with a name and a value';
  if (!Array.isArray(list)) throw new Error(problem);
  return list.map((entry: unknown) => {
    const name = isJsonObject(entry) ? readText(entry, 'name', 'exec.env[].') : undefined;
    if (!isJsonObject(entry) || name === undefined) throw new Error(problem);
    return { name, value: readText(entry, 'value', 'exec.env[].') ?? '' };
  });
}

export function readText(fields: Fields, name: string, prefix = ''): string | undefined {
  const value = fields[name] ?? '';
  if (typeof value !== 'string') throw new Error(`${prefix}${name} must be a string`);
  return value === '' ? undefined : value;
}

function readTexts(fields: Fields, name: string, prefix = ''): readonly string[] {
  const value = fields[name] ?? [];
  if (Array.isArray(value) && value.every((one) => typeof one === 'string')) return value;
  throw new Error(`${prefix}${name} must be a list of strings`);
}

/** Older versions of kubectl write empty values, such as `as-user-extra: {}`. */
function isSet(value: unknown): boolean {
  return isJsonObject(value) ? Object.keys(value).length > 0 : (value ?? '') !== '';
}
