import { machine, release } from 'node:os';
import { ignoreReasons } from '../api/api-error.ts';
import type { Cluster } from '../api/generated/cluster.ts';
import { clusters } from '../api/generated/resources.ts';
import { clusterName } from '../api/names.ts';
import { clusterRules } from '../lxd/cluster-settings.ts';
import { showConfig, writeConfig } from '../lxd/views/config-view.ts';
import { isTrusted, type Call, type RouteGroup } from './call.ts';
import { checkEtag, etagOf } from './etag.ts';
import { changeObject, findObject, getObject } from './objects.ts';
import { sync, type Reply, LxdError } from './reply.ts';
import { Body } from './body.ts';
import { asText } from '../base/json-object.ts';
import { findPasswordProblem, trustPasswordPlace } from '../membership/client/trust-password.ts';
import { secrets } from '../api/builtin.ts';
import { storeTrustPassword } from '../membership/client/store-trust-password.ts';

/** The release whose behavior the routes follow. Terraform refuses a server below 5.0.0. */
const lxdVersion = '5.0.2';
const passwordKey = 'core.trust_password';
const readOnly = [
  'api_extensions',
  'api_status',
  'api_version',
  'auth',
  'auth_methods',
  'auth_user_method',
  'auth_user_name',
  'environment',
  'public',
];

export const serverRoutes: RouteGroup = {
  extensions: ['etag', 'patch', 'api_filtering'],
  routes: [
    { method: 'GET', path: '', isPublic: true, handle: describeServer },
    { method: 'PUT', path: '', handle: changeServer },
    { method: 'PATCH', path: '', handle: changeServer },
  ],
};

async function describeServer(call: Call): Promise<Reply> {
  const common = {
    api_extensions: [...new Set(call.groups.flatMap(({ extensions }) => extensions))],
    api_status: 'stable',
    api_version: '1.0',
    public: false,
    auth_methods: ['tls'],
  };
  if (!isTrusted(call)) return sync({ ...common, auth: 'untrusted' });
  const config = await showServer(
    call,
    await findObject(call, clusters, clusterName).catch(ignoreReasons('Forbidden')),
  );
  const { caller, server, namespace } = call;
  const { addresses = [], certificate = '', fingerprint = '' } = (await server.describeHttps()) ?? {};
  const environment = {
    addresses,
    certificate,
    certificate_fingerprint: fingerprint,
    architectures: [machine()],
    kernel: 'Linux',
    kernel_architecture: machine(),
    kernel_version: release(),
    driver: 'lxc | qemu',
    firewall: 'nftables',
    project: namespace,
    server: 'lxd',
    server_version: lxdVersion,
    server_name: server.memberName,
    server_pid: process.pid,
    server_clustered: true,
    server_event_mode: 'full-mesh',
    muster_version: server.version,
  };
  const auth = { auth: 'trusted', auth_user_name: caller.name, auth_user_method: caller.protocol };
  return sync({ config, ...common, ...auth, environment }, etagOf(config));
}

/** As in LXD, a trust password is shown as `true`, and sending that back keeps it. */
async function showServer(
  call: Call,
  cluster: Cluster | undefined,
): Promise<Readonly<Record<string, string | true>>> {
  if (cluster === undefined) return {};
  const secret = await call.clusterApi
    .get(secrets, trustPasswordPlace, call.signal)
    .catch(ignoreReasons('Forbidden'));
  return { ...showConfig(clusterRules, cluster), ...(secret && { [passwordKey]: true }) };
}

async function changeServer(call: Call): Promise<Reply> {
  const body = await call.readBody();
  const isPatch = call.request.method === 'PATCH';
  const { [passwordKey]: password = isPatch ? true : '', ...others } = body.object('config').json;
  const config = new Body({ config: others }).values('config') ?? {};
  body.finish(readOnly);
  const problem = password === true || password === '' ? undefined : findPasswordProblem(asText(password));
  if (problem !== undefined) throw new LxdError(400, problem);
  let hadPassword = false;
  await changeObject(call, clusters, await getObject(call, clusters, clusterName), async (stored) => {
    const shown = await showServer(call, stored);
    checkEtag(call, etagOf(shown));
    hadPassword = passwordKey in shown;
    return writeConfig(
      clusterRules,
      stored,
      isPatch ? { ...showConfig(clusterRules, stored), ...config } : config,
    );
  });
  if (password !== true && (password !== '' || hadPassword))
    await storeTrustPassword(call.clusterApi, asText(password), call.signal);
  return sync();
}
