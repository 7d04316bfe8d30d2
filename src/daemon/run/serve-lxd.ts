import { X509Certificate } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import path from 'node:path';
import { roleBindings } from '../../api/builtin.ts';
import { clientAddressOf } from '../../api/cluster/client-address.ts';
import {
  clusters,
  imageRemotes,
  members,
  networks,
  restrictions,
  storagePools,
  profiles,
} from '../../api/generated/resources.ts';
import { clusterName, mastersGroup, restrictionName } from '../../api/names.ts';
import { viewStore } from '../../apiserver/admission/store-view.ts';
import type { ApiServer } from '../../apiserver/api-server.ts';
import { anonymousUser, authenticatedGroup, userOfAccount, type User } from '../../apiserver/authn/user.ts';
import { connectionOf, type Exchange } from '../../apiserver/http/exchange.ts';
import { readBody } from '../../apiserver/http/request-body.ts';
import { followEntries } from '../../apiserver/registry/follow-prefix.ts';
import { prefixOf } from '../../apiserver/registry/storage-key.ts';
import { describeError } from '../../base/describe-error.ts';
import { readPeerCertificate } from '../../base/net/read-peer-certificate.ts';
import { sha256Hex } from '../../base/sha256-hex.ts';
import type { StoreReader } from '../../consensus/store/store.ts';
import type { Caller, HttpsFacts, ServerFacts } from '../../lxd-api/call.ts';
import type { LxdApi } from '../../lxd-api/create-lxd-api.ts';
import { followPinnedCertificate } from '../../membership/certificates/follow-pinned-certificate.ts';
import type { ClusterApi } from '../../runtime/cluster-api.ts';
import { redeemTrustToken, addTrustedClient } from '../../runtime/trusted-clients.ts';
import type { MemberContext } from './member-context.ts';
import { createPasswordCheck } from '../../membership/trust/password-check.ts';
import { listUngrantedHostAccess } from '../../api/instance/automatic-grants.ts';
import { relayUserExtraKey } from '../../api/access/relay.ts';

export interface ServeLxdDeps {
  readonly context: MemberContext;
  readonly apiServer: ApiServer;
  readonly store: StoreReader;
  /** Authenticates as a controller. */
  readonly clusterApi: ClusterApi;
}

/** Any user who can open the socket is an administrator, as in LXD. */
const socketUser = { name: 'system:lxd-socket', groups: [mastersGroup, authenticatedGroup] };

/** Serves LXD's API on a Unix socket, and on the HTTPS port while the Cluster enables it. The first request loads the adapter. */
export async function serveLxd(deps: ServeLxdDeps, starting: AsyncDisposableStack): Promise<void> {
  const { context, apiServer, clusterApi } = deps;
  const { config, dataDir, version, clock } = context;
  const logger = context.logger.child({ part: 'lxd-api' });
  const stopping = new AbortController();
  starting.defer(() => stopping.abort(new Error('this member is shutting down')));
  let loading: Promise<LxdApi> | undefined;
  const load = (): Promise<LxdApi> =>
    (loading ??= import('../../lxd-api/create-lxd-api.ts').then(({ createLxdApi }) =>
      createLxdApi({ server, clock, logger, stopping: stopping.signal }),
    ));
  const checkPassword = createPasswordCheck({ clusterApi, clock, logger });
  const server: ServerFacts = {
    memberName: config.name,
    version,
    describeHttps: serveHttps(deps, load, starting),
    listImageRemotes: () => viewStore(deps.store).list(imageRemotes),
    listNetworks: () => viewStore(deps.store).list(networks),
    listPools: () => viewStore(deps.store).list(storagePools),
    isGranted(instance) {
      const { get, list } = viewStore(deps.store);
      const beside = list(profiles).filter(
        ({ metadata }) => metadata.namespace === instance.metadata.namespace,
      );
      return listUngrantedHostAccess(get(clusters, { name: clusterName }), instance, beside).length === 0;
    },
    listGrantingNamespaces: () =>
      viewStore(deps.store).get(clusters, { name: clusterName })?.spec?.lxdAPI?.grantIn ?? [],
    findRestriction: (namespace) =>
      viewStore(deps.store).get(restrictions, { namespace, name: restrictionName })?.spec,
    redeemToken: (secret, certificate, signal) =>
      redeemTrustToken({ clusterApi, signal }, { secret, certificate }, clock.now()),
    async trustByPassword({ address, certificate, name, password }, signal) {
      await checkPassword(password, address, signal);
      const client = { name, isRestricted: false, projects: [] };
      await addTrustedClient({ clusterApi, signal }, client, { certificates: [{ name, certificate }] });
    },
  };
  const caller: Caller = {
    ...socketUser,
    protocol: 'unix',
    connect: () => apiServer.connectInside(socketUser),
  };
  const serve = (request: IncomingMessage, response: ServerResponse): void => {
    load()
      .then((api) => api.serve(request, response, caller))
      .catch((error: unknown) => {
        logger.error({ reason: describeError(error) }, "cannot load LXD's API");
        response.destroy();
      });
  };
  const place = {
    directory: path.join(dataDir.root, 'lxd'),
    group: process.env['MUSTER_LXD_GROUP'] || undefined,
  };
  await context.platform.openLxdSocket(place, serve, starting).catch((error: unknown) => {
    logger.warn(
      { ...place, reason: describeError(error) },
      "cannot open the socket of LXD's API to all its users",
    );
  });
}

function serveHttps(
  deps: ServeLxdDeps,
  load: () => Promise<LxdApi>,
  starting: AsyncDisposableStack,
): ServerFacts['describeHttps'] {
  const { context, apiServer, store } = deps;
  let isEnabled = false;
  const pinned = followPinnedCertificate(context, apiServer, () => isEnabled);
  const readSetting = (): void => {
    const wasEnabled = isEnabled;
    isEnabled = viewStore(store).get(clusters, { name: clusterName })?.spec?.lxdAPI?.https === true;
    if (isEnabled !== wasEnabled) pinned.refresh();
  };
  starting.defer(() => pinned.settled());
  starting.defer(followEntries(store, prefixOf(clusters), { clear: readSetting, put: readSetting }));
  apiServer.mountLxd({
    isEnabled: () => isEnabled,
    refreshCertificates: () => pinned.refresh(),
    async serve(exchange, user, checks) {
      // HTTP/2's request and response have the methods of HTTP/1.1's that the adapter uses.
      const request = exchange.request as IncomingMessage;
      const response = exchange.response as ServerResponse;
      await (
        await load()
      ).serve(request, response, { ...describeCaller(deps, exchange, user ?? anonymousUser), ...checks });
    },
  });
  return async (): Promise<HttpsFacts | undefined> => {
    await pinned.settled();
    const member = isEnabled ? viewStore(store).get(members, { name: context.config.name }) : undefined;
    if (member === undefined) return undefined;
    const certificate = new X509Certificate(apiServer.readDefaultCertificate());
    const addresses = [clientAddressOf(member)];
    return { addresses, certificate: certificate.toString(), fingerprint: sha256Hex(certificate.raw) };
  };
}

function describeCaller({ apiServer, store }: ServeLxdDeps, exchange: Exchange, user: User): Caller {
  return {
    name: user.name,
    uid: user.uid,
    groups: user.groups,
    protocol: 'tls',
    address: exchange.log.address,
    connect: () =>
      apiServer.connectInside(
        { ...user, extra: { ...user.extra, [relayUserExtraKey]: ['lxd-api'] } },
        exchange.log.address,
      ),
    readCertificate: () => readPeerCertificate(connectionOf(exchange.request))?.toString(),
    readBytes: () => readBody(exchange),
    listBoundNamespaces: () => listBoundNamespaces(store, user),
  };
}

function listBoundNamespaces(store: StoreReader, user: User): readonly string[] {
  const own = viewStore(store)
    .list(roleBindings)
    .filter(({ metadata, subjects = [] }) =>
      subjects.some(({ kind, name, namespace = metadata.namespace ?? '' }) =>
        kind === 'Group'
          ? user.groups.includes(name)
          : user.name === (kind === 'User' ? name : userOfAccount(namespace, name).name),
      ),
    );
  return [...new Set(own.map(({ metadata }) => metadata.namespace ?? ''))];
}
