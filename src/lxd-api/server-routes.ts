import { machine, release } from 'node:os';
import { ignoreReasons } from '../api/api-error.ts';
import type { Cluster } from '../api/generated/cluster.ts';
import type { Member } from '../api/generated/member.ts';
import { clusters, members } from '../api/generated/resources.ts';
import { clusterName } from '../api/names.ts';
import { clusterRules } from '../lxd/cluster-settings.ts';
import { toLxdConfig, writeConfig } from '../lxd/views/config-view.ts';
import { isTrusted, type Call, type RouteGroup } from './call.ts';
import { checkEtag, etagOf } from './etag.ts';
import { findObject, getObject } from './objects.ts';
import { syncResponse, type Reply, LxdError } from './reply.ts';
import { changeAddresses, memberAddressKey } from './resources/cluster/member-addresses.ts';
import { changeOrRevert } from './resources/writes.ts';
import { Body } from './body.ts';
import { asText, type JsonObject } from '../base/json-object.ts';
import { findPasswordProblem, trustPasswordSecretRef } from '../membership/client/trust-password.ts';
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
  if (!isTrusted(call)) return syncResponse({ ...common, auth: 'untrusted' });
  const [cluster, member] = await Promise.all([
    findObject(call, clusters, clusterName).catch(ignoreReasons('Forbidden')),
    findMember(call),
  ]);
  const config = await showServer(call, cluster, member);
  const { caller, server, namespace } = call;
  const { addresses = [], certificate = '', fingerprint = '' } = (await server.describeHttps()) ?? {};
  const other = member?.metadata.name === server.memberName ? undefined : member;
  const { architecture = machine(), kernel = release(), version = server.version } = other?.status ?? {};
  const environment = {
    addresses: other === undefined ? addresses : [other.spec.address],
    certificate,
    certificate_fingerprint: fingerprint,
    architectures: [architecture],
    kernel: 'Linux',
    kernel_architecture: architecture,
    kernel_version: kernel,
    driver: 'lxc | qemu',
    firewall: 'nftables',
    project: namespace,
    server: 'lxd',
    server_version: lxdVersion,
    server_name: other?.metadata.name ?? server.memberName,
    server_pid: other === undefined ? process.pid : 0,
    server_clustered: true,
    server_event_mode: 'full-mesh',
    muster_version: version,
  };
  const auth = { auth: 'trusted', auth_user_name: caller.name, auth_user_method: caller.protocol };
  return syncResponse({ config, ...common, ...auth, environment }, etagOf(config));
}

/** Returns undefined if the caller may not read Members. A member that is starting may have none yet. */
function findMember(call: Call): Promise<Member | undefined> {
  const read = call.target === undefined ? findObject : getObject;
  return read(call, members, call.target ?? call.server.memberName).catch(ignoreReasons('Forbidden'));
}

/** As in LXD, a trust password is shown as `true`, and sending that back keeps it. */
async function showServer(
  call: Call,
  cluster: Cluster | undefined,
  member: Member | undefined,
): Promise<Readonly<Record<string, string | true>>> {
  if (cluster === undefined) return {};
  const secret = await call.clusterApi
    .get(secrets, trustPasswordSecretRef, call.signal)
    .catch(ignoreReasons('Forbidden'));
  return {
    ...toLxdConfig(clusterRules, cluster),
    ...(member && { [memberAddressKey]: member.spec.address }),
    ...(secret && { [passwordKey]: true }),
  };
}

async function changeServer(call: Call): Promise<Reply> {
  const body = await call.readBody();
  const isPatch = call.request.method === 'PATCH';
  const { [passwordKey]: password = isPatch ? true : '', ...others } = body.object('config').json;
  const { [memberAddressKey]: address, ...config } = new Body({ config: others }).values('config') ?? {};
  body.finish(readOnly);
  const problem = password === true || password === '' ? undefined : findPasswordProblem(asText(password));
  if (problem !== undefined) throw new LxdError(400, problem);
  let shown: JsonObject = {};
  const member = await findMember(call);
  await changeOrRevert(call, clusters, await getObject(call, clusters, clusterName), {
    async change(stored) {
      shown = await showServer(call, stored, member);
      checkEtag(call, etagOf(shown));
      const kept = isPatch ? toLxdConfig(clusterRules, stored) : {};
      return writeConfig(clusterRules, stored, { ...kept, ...config });
    },
    settle: async (changed) =>
      member && changeAddresses(call, member, address, [shown, toLxdConfig(clusterRules, changed)]),
  });
  if (password !== true && (password !== '' || passwordKey in shown))
    await storeTrustPassword(call.clusterApi, asText(password), call.signal);
  // Turning HTTPS on changes the certificate, which a client may pin right after this reply.
  await call.server.describeHttps();
  return syncResponse();
}
