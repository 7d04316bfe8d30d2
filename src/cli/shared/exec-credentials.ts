// Only the CLI runs a kubeconfig's exec plugin. musterd cannot, because it may not import this directory.
import { createPrivateKey, X509Certificate } from 'node:crypto';
import type { RequestOptions } from 'node:https';
import { isatty } from 'node:tty';
import { KubeConfig } from '@kubernetes/client-node';
import type { Clock } from '../../base/clock.ts';
import { asObject, omitUndefined, parseJson } from '../../base/json-object.ts';
import type { ExecPlugin } from '../../membership/client/kubeconfig-user.ts';
import type { KubeconfigPlugin } from '../../membership/client/read-kubeconfig.ts';
import type { Credentials, CredentialSource } from '../../runtime/api-connection.ts';
import { superviseChild, type ChildOutcome } from './supervise-child.ts';

// The timeout is longer with a terminal, where the plugin may be waiting for the user to sign in through a browser.
const timeoutsMs = { attended: 300_000, unattended: 30_000 };
const maxOutputBytes = 1024 * 1024;
// The pause after a plugin has failed. A command that polls would otherwise start the plugin, and perhaps a browser,
// for each request.
const retryAfterMs = 10_000;

/** Runs the plugin on first use, and again when its credentials have expired or the API has rejected them. */
export function createExecCredentials(plugin: KubeconfigPlugin, clock: Clock): CredentialSource {
  const spec = describeRun(plugin);
  let authenticate = createExecAuthenticator(spec);
  let latest: Credentials | undefined;
  let pending: Promise<Credentials> | undefined;
  let retryAtMs = Infinity;

  async function fetchCredentials(): Promise<Credentials> {
    const timeoutMs = process.stderr.isTTY ? timeoutsMs.attended : timeoutsMs.unattended;
    const { result, outcome } = await superviseChild(authenticate, { clock, timeoutMs, maxOutputBytes });
    const problem = outcome && findProblem(plugin, outcome);
    if (problem === undefined && result.status === 'fulfilled') return result.value;
    // client-node caches whatever JSON it was given. Its own error can quote the output, which holds secrets.
    authenticate = createExecAuthenticator(spec);
    throw new Error(`credential plugin ${plugin.command} ${problem ?? 'could not be started'}`);
  }

  return {
    get() {
      if (pending !== undefined && clock.monotonicMs() < retryAtMs) return pending;
      retryAtMs = Infinity;
      pending = fetchCredentials().then(
        (credentials) => {
          [latest, pending] = [credentials, undefined];
          return credentials;
        },
        (error: unknown) => {
          retryAtMs = clock.monotonicMs() + retryAfterMs;
          throw error;
        },
      );
      return pending;
    },
    discard({ token, certPem }) {
      if (pending === undefined && token === latest?.token && certPem === latest?.certPem)
        authenticate = createExecAuthenticator(spec);
    },
  };
}

/** Returns a function that makes client-node run the program, unless the credentials from its last run are still valid. */
function createExecAuthenticator(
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
    return omitUndefined({ token, certPem: asText(options.cert), keyPem: asText(options.key) });
  };
}

/** Adds what kubectl gives a plugin and client-node does not: KUBERNETES_EXEC_INFO and the terminal. */
function describeRun(plugin: KubeconfigPlugin): Pick<ExecPlugin, 'args' | 'command' | 'env'> {
  const { apiVersion, command, args, interactiveMode, provideClusterInfo, cluster } = plugin;
  const interactive = interactiveMode !== 'Never' && isatty(0);
  if (interactiveMode === 'Always' && !interactive)
    throw new Error(`credential plugin ${command} has interactiveMode Always, and stdin is not a terminal`);
  const spec = { ...(provideClusterInfo ? { cluster } : {}), interactive };
  const info = JSON.stringify({ kind: 'ExecCredential', apiVersion, spec });
  const env = [...plugin.env, { name: 'KUBERNETES_EXEC_INFO', value: info }];
  if (!interactive) return { command, args, env };
  return { command: '/bin/sh', args: ['-c', 'exec "$0" "$@" </dev/tty', command, ...args], env };
}

/** Completes the sentence "credential plugin NAME …". */
function findProblem({ apiVersion, installHint }: ExecPlugin, outcome: ChildOutcome): string | undefined {
  const { failure, exitCode, stdout } = outcome;
  // The shell reports a missing program with exit code 127.
  if (outcome.isMissing || exitCode === 127)
    return `was not found${installHint === undefined ? '' : `\n${installHint}`}`;
  if (failure !== undefined) return failure;
  if (exitCode !== 0) return `failed with exit code ${exitCode}`;
  const output = asObject(parseJson(stdout));
  if (output['kind'] !== 'ExecCredential') return 'did not print an ExecCredential in JSON';
  if (output['apiVersion'] !== apiVersion) return `did not print the configured apiVersion ${apiVersion}`;
  return findStatusProblem(asObject(output['status']));
}

function findStatusProblem(status: Readonly<Record<string, unknown>>): string | undefined {
  const fields = ['token', 'clientCertificateData', 'clientKeyData', 'expirationTimestamp'];
  const values = fields.map((field) => status[field] ?? '');
  if (!values.every((value) => typeof value === 'string'))
    return 'printed a status field that is not a string';
  const [token = '', cert = '', key = '', expiry = ''] = values;
  if (expiry !== '' && Number.isNaN(Date.parse(expiry))) return 'printed an invalid expirationTimestamp';
  return findCredentialProblem(token, cert, key);
}

function findCredentialProblem(token: string, cert: string, key: string): string | undefined {
  if (/[^ -~]/.test(token)) return 'printed a token with characters that an HTTP header cannot hold';
  if (cert === '' && key === '')
    return token === '' ? 'printed no token and no client certificate' : undefined;
  return isKeyPair(cert, key) ? undefined : 'printed a client certificate and key that are not a valid pair';
}

function isKeyPair(cert: string, key: string): boolean {
  try {
    return new X509Certificate(cert).checkPrivateKey(createPrivateKey(key));
  } catch {
    return false;
  }
}
