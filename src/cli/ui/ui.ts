import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { TLSSocket } from 'node:tls';
import { webPaths, type SignInCode } from '../../api/access/web-session.ts';
import { defaultNamespace } from '../../api/names.ts';
import { printSecret } from '../../base/print-secret.ts';
import { systemClock } from '../../base/clock.ts';
import { sanitizeLine } from '../../base/sanitize-line.ts';
import { openApiConnection } from '../../runtime/api-connection.ts';
import { readText } from '../../runtime/request.ts';
import { apiErrorFromResponse, unreachableError } from '../../runtime/to-api-error.ts';
import { signIn, withCluster, type ClusterConnection } from '../shared/cluster-connection.ts';
import { findKubeconfigFiles } from '../shared/kubeconfig-files.ts';
import { clusterLinkEnvVar } from '../shared/cluster-link-env-var.ts';
import { isOwnUser } from '../shared/is-own-user.ts';
import type { GlobalFlags } from '../program/flags.ts';
import { fetchSessionState, Forwarder } from './forwarder.ts';
import { listenOnLoopback } from './listen-on-loopback.ts';
import { MemberFailover } from './member-failover.ts';
import { UsageError } from '../../base/usage-error.ts';

interface UiFlags extends GlobalFlags {
  readonly link?: boolean;
  readonly open: boolean;
  readonly ip?: boolean;
  readonly port?: string;
}

export async function openUi(flags: UiFlags): Promise<void> {
  if ((process.env[clusterLinkEnvVar] ?? '') !== '')
    throw new UsageError(
      'the web page of a linked cluster is not available through the link: use a kubeconfig of that cluster',
    );
  await (flags.link === true ? withCluster(flags.kubeconfig, printLink) : forward(flags));
}

/** Serves the web UI on a loopback port until the command is interrupted. */
async function forward({ kubeconfig, open, ip = false, port = '0' }: UiFlags): Promise<void> {
  if (!/^\d{1,5}$/.test(port) || Number(port) > 65_535)
    throw new UsageError(`--port takes a number up to 65535, not "${port}"`);
  const { endpoints, namespace } = await signIn(findKubeconfigFiles(kubeconfig, process.env));
  const over = new AbortController();
  using undo = new DisposableStack();
  undo.defer(() => over.abort());
  const ways = new MemberFailover(endpoints, systemClock, over.signal);
  if (!(await ways.look()))
    throw new UsageError(`no member answers at ${endpoints.map(({ server }) => server).join(', ')}`);
  const { user } = await fetchSessionState(ways);
  if (user === undefined) throw new UsageError('the cluster rejected the credentials in this kubeconfig');
  const loopback = undo.use(await listenOnLoopback(Number(port)));
  const reportLink = (link: string): void =>
    printSecret(
      `Single-use link that signs in as ${sanitizeLine(user.name)}, valid until Ctrl-C: ${withNamespace(link, namespace)}\n`,
    );
  // Every local user can see the link in the browser's arguments, so the code alone is not enough.
  const forwarder = new Forwarder({ ways, port: loopback.port, isByIp: ip, isOwnUser, reportLink });
  loopback.serve((request, response, head) => forwarder.handle(request, response, head));
  reportLink(forwarder.link);
  if (open) openBrowser(withNamespace(forwarder.link, namespace));
  await ways.pollMembers();
}

/** Adds the kubeconfig's namespace to the link, because the API cannot list a tenant's namespaces. */
function withNamespace(link: string, namespace: string): string {
  return namespace === defaultNamespace ? link : `${link}&namespace=${encodeURIComponent(namespace)}`;
}

function openBrowser(link: string): void {
  const advise = (): void =>
    console.error('Cannot open a browser: open the link yourself, or try "muster ui --link".');
  spawn(process.platform === 'darwin' ? 'open' : 'xdg-open', [link], { stdio: 'ignore', detached: true })
    .on('error', advise)
    .on('exit', (code) => (code === 0 ? undefined : advise()))
    .unref();
}

async function printLink({ endpoint, namespace, signal }: ClusterConnection): Promise<void> {
  const doing = `POST ${endpoint.server}${webPaths.codes}`;
  using connection = openApiConnection(endpoint);
  const answer = await connection
    .send({ method: 'POST', path: webPaths.codes, headers: {}, body: '' }, signal)
    .catch((error: unknown) => Promise.reject(unreachableError(doing, error)));
  const { socket } = answer;
  assert(socket instanceof TLSSocket);
  const { fingerprint256 } = socket.getPeerCertificate();
  const text = await readText(answer, 65_536);
  if (answer.statusCode !== 200) throw apiErrorFromResponse(answer.statusCode ?? 0, text, doing);
  const { code } = JSON.parse(text) as SignInCode; // the response of a member
  console.error('This link signs a browser in as you. It works once, within five minutes.');
  console.error(
    `If the browser warns, compare the SHA-256 fingerprint that it shows with\n${fingerprint256}`,
  );
  const link = `${endpoint.server.replace(/\/$/, '')}${webPaths.login}#code=${code}`;
  printSecret(`${withNamespace(link, namespace)}\n`);
}
