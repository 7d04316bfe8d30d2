import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { type Http2SecureServer, createSecureServer } from 'node:http2';
import type { AddressInfo, Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { auditEvents } from '../api/access/audit.ts';
import { policyViolations } from '../api/access/admission-policy.ts';
import { permissions } from '../api/access/permissions.ts';
import { usages } from '../api/cluster/usage-sample.ts';
import { readPeerCertificate, type PeerCertificateSource } from '../base/net/read-peer-certificate.ts';
import type { Clock } from '../base/clock.ts';
import { parseLinkServerName } from '../api/link/link.ts';
import { describeError } from '../base/describe-error.ts';
import type { Logger } from '../base/logger.ts';
import type { WritableStore } from '../consensus/store/writable-store.ts';
import { type AuditOptions, createAuditLog, noAuditLog } from './audit/audit-log.ts';
import { createTokenAuthenticator } from './authn/bearer-token.ts';
import { createCertificateAuthenticator, keyFingerprint } from './authn/client-certificate.ts';
import { createIdentityCache } from './authn/identities.ts';
import {
  withLinkAuthentication,
  createClusterLinkCache,
  type ClusterLinkCache,
  readPeerKeySha256,
  serverNameOf,
} from './authn/links.ts';
import { createOidcIssuer } from './authn/oidc.ts';
import { createOidcSettings } from './authn/oidc-settings.ts';
import { createServiceAccountTokens, type TokenKeys } from './authn/service-account-tokens.ts';
import { withTrustedCertificates } from './authn/trusted-certificates.ts';
import type { LxdHandler } from './paths/lxd-api.ts';
import { anonymousUser, type User } from './authn/user.ts';
import { createAuthorizer } from './authz/authorizer.ts';
import { withMemberSecretAccess } from './authz/member-reads.ts';
import { createPolicyCache } from './authz/policy-cache.ts';
import { createDiscovery } from './discovery/discovery.ts';
import { createFlowControl } from './flow/flow-control.ts';
import { TenantWriteLimits } from './flow/tenant-write-limits.ts';
import type { ExtraRoute } from './paths/extra-route.ts';
import { type HealthCheck, createHealthHandler } from './paths/health.ts';
import { createOpenApiHandler } from './paths/open-api.ts';
import { createIndexHandler, createMetricsHandler, createVersionHandler } from './paths/path-handler.ts';
import { createApiMetrics } from './metrics/api-metrics.ts';
import type { Planner } from './planner.ts';
import { createAuditQuery, type OtherMembersClient } from './queries/audit-events.ts';
import { createPermissionsQuery } from './queries/permissions.ts';
import { createPolicyViolationsQuery } from './queries/policy-violations.ts';
import { createUsagesQuery, type ReadSamples } from './queries/usages.ts';
import { createQuotas } from './quota/quotas.ts';
import { createKindRegistry } from './registry/create-kind-registry.ts';
import { createInitialSync } from './registry/fresh-state.ts';
import type { KindRegistry } from './registry/kind-registry.ts';
import { createPathHider, type OwnDirectories } from './hide-host-paths.ts';
import { catchListenerErrors } from './http/catch-listener-errors.ts';
import type { AnyRequest, AnyResponse } from './http/exchange.ts';
import { createInternalListener, findOriginalClientAddress } from './http/internal-listener.ts';
import { limitIdleConnections } from './http/limit-idle-connections.ts';
import {
  type CertificateAndKey,
  createServingCertificates,
  type IssuedCertificate,
  type PinnedCertificates,
  type ServingCertificates,
} from './http/serving-certificates.ts';
import { createRemoteAddresses } from './http/remote-addresses.ts';
import { trackConnections } from './http/track-connections.ts';
import { acceptUpgrades, upgradeOptions } from './http/upgrade.ts';
import { type ListenerDeps, createRequestListener } from './request-listener.ts';
import type { CertificateSigner } from './subresources/certificate.ts';
import type { ControllerDeps } from './builtin-controllers/controller-context.ts';
import type { ReadUsage } from './verbs/read/serve-resource-metrics.ts';
import { createOwnershipIndex } from './builtin-controllers/ownership-index.ts';
import { startControllers } from './builtin-controllers/start-controllers.ts';
import type { StreamedSubresource } from './subresources/streamed-subresource.ts';
import { createStringCipher } from './web/string-cipher.ts';
import { Sessions } from './web/sessions.ts';
import { createWebRoute } from './web/web-route.ts';

export interface ApiServerDeps {
  readonly store: WritableStore;
  /** The member's own certificate and key. */
  readonly tls: CertificateAndKey;
  /** The certificate for clients, if it differs: during a CA rotation, they may trust only the old CA. */
  readonly outward?: CertificateAndKey;
  /** Returns the PEM of the trusted CAs. The array's identity changes only when they do. */
  readonly authorities: () => readonly string[];
  readonly memberName: string;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Version of this program. */
  readonly version: string;
  /** The directory of the built web page. */
  readonly webDirectory?: string;
  /** The server's own directories, which are hidden in messages that tenants can read. */
  readonly ownDirectories?: OwnDirectories;
  readonly extraRoutes?: readonly ExtraRoute[];
  readonly subresources?: readonly StreamedSubresource[];
  /** Collects the instances' usage from the members. Without it, no usage is reported. */
  readonly readUsage?: ReadUsage;
  readonly readSamples?: ReadSamples;
  /** Returns additional lines for `/metrics`, in Prometheus' format. */
  readonly formatMetrics?: () => Promise<string>;
  /** Without it, there are no plans, and no Warnings about the effects of a write. */
  readonly planner?: Planner;
  /** The keys for ServiceAccount tokens, the same on every member. */
  readonly tokenKeys: TokenKeys;
  /** Signs certificates for `muster auth add`. */
  readonly signCertificate?: CertificateSigner;
  /** The audit log's location and policy. Absent disables auditing. */
  readonly audit?: AuditOptions;
  /** Used to read the other members' audit logs. */
  readonly otherMembers?: OtherMembersClient;
  /** Additional checks of `/readyz`, by name. */
  readonly healthChecks?: Readonly<Record<string, HealthCheck>>;
  /** Returns why this member is Blocked, if it is. It then serves only the cluster's own components. */
  readonly findBlock?: () => string | undefined;
  /** Resolves once the stored status of this member's instances can be trusted. Users' reads of instances wait for it. */
  readonly awaitInstanceStatus?: (signal: AbortSignal) => Promise<void>;
  /** Whether the key still belongs to the member. Without this check, every certificate from the CA is accepted. */
  readonly isMemberKey?: (memberName: string, publicKeySha256: string) => boolean;
}

export interface RemoteAddress {
  readonly address: string;
  readonly port: number;
}

/** Serves the Kubernetes API of the cluster from this member's store. */
export interface ApiServer {
  /** Takes over a connection before its TLS handshake. */
  handleConnection(socket: Socket, remote: RemoteAddress): void;
  /** Opens an in-process connection that is authenticated as the holder of the PEM certificate, or as that user. `address` is logged as the client's. */
  connectInside(sender: User | string, address?: string): Duplex;
  /** Opens a listener and returns its port, for tests that pass 0. */
  listen(port: number, host: string): Promise<number>;
  /** Replaces the member's certificate for new connections. Clients get `outward`, if it is given. */
  replaceCertificate(tls: CertificateAndKey, outward?: CertificateAndKey): void;
  /** Sets the custom certificate, served for the names that it covers. Undefined removes it. */
  showCustom(custom: CertificateAndKey | undefined): void;
  /** Sets the ACME certificate, served for names that it covers and the custom certificate does not. */
  showIssued(issued: IssuedCertificate | undefined): void;
  /** Serves LXD's API below `/1.0`. */
  mountLxd(handler: LxdHandler): void;
  /** Sets the certificates that LXD's clients pin. Undefined removes them. */
  showPinned(pinned: PinnedCertificates | undefined): void;
  /** Returns the PEM chain that a client gets if it connects to an IP address. */
  readDefaultCertificate(): string;
  /** Closes connections whose certificate is no longer trusted, and those without one. Clients with a valid login reconnect. */
  closeRevokedLogins(): void;
  /** Closes the connections of removed members. Otherwise a watch could continue for an hour. */
  cutFormerMembers(wasRemoved: (publicKeySha256: string) => boolean): void;
  /** Ends watches, lets short requests finish, then closes what is left. */
  close(): Promise<void>;
}

const minVersion = 'TLSv1.2';
// The timeout is generous, because handshakes queue when hundreds of clients reach a busy host at once. With TLS 1.3 a
// client has already sent its request by then, and if it were cut off it would not know whether the request was
// executed.
const handshakeTimeoutMs = 30_000;
const closeGraceMs = 2_000; // requests that take longer are cut off at shut-down
const http2 = {
  maxConcurrentStreams: 250, // each watch is a stream; clients open another connection beyond that
  maxSessionMemoryMB: 256, // counts what waits for slow readers; the default of 10 breaks big lists
};

export function createApiServer(deps: ApiServerDeps): ApiServer {
  const { clock } = deps;
  const logger = deps.logger.child({ part: 'apiserver', member: deps.memberName });
  const stopping = new AbortController();
  const links = createClusterLinkCache(deps.store);
  let lxd: LxdHandler | undefined;
  const shared: ControllerDeps & ListenerDeps = {
    ...buildShared({ ...deps, logger }, links, stopping.signal),
    connectAs: (user) => inside.connect(user),
    findLxd: () => lxd,
  };
  const stopControllers = startControllers(shared);
  const { server, shown } = createServer(deps, links, logger);
  const addresses = createRemoteAddresses(server);
  const connections = trackConnections(server);
  const stopCutting = links.subscribe(() => connections.cut((socket) => isOfRevokedLink(socket, links)));
  limitIdleConnections(server, clock);
  const requests = createRequestListener(
    shared,
    (request) => addresses.of(request) ?? findOriginalClientAddress(request.socket),
  );
  const inside = createInternalListener((request, response) => requests.listen(request, response), logger);
  inviteBodies(server);
  acceptUpgrades(server);
  server.on('request', (request, response) => {
    requests.listen(request, response);
  });

  return {
    handleConnection(socket, { address }) {
      socket.on('error', (error) => {
        logger.debug({ address, error: describeError(error) }, 'a connection failed');
      });
      addresses.remember(address, () => server.emit('connection', socket));
    },
    connectInside: (sender, address) =>
      inside.connect(typeof sender === 'string' ? new X509Certificate(sender) : sender, address),
    mountLxd: (handler) => void (lxd = handler),
    ...exposeCertificates(shown, () => lxd?.refreshCertificates()),
    closeRevokedLogins() {
      connections.cut((socket) => !hasGoodLogin(socket, shared));
    },
    cutFormerMembers(wasRemoved) {
      connections.cut((socket) => {
        const certificate = readPeerCertificate(socket);
        return certificate !== undefined && wasRemoved(keyFingerprint(certificate));
      });
    },
    async listen(port, host) {
      await once(server.listen(port, host), 'listening');
      return (server.address() as AddressInfo).port;
    },
    async close() {
      stopping.abort();
      stopControllers();
      stopCutting();
      const closed = new Promise<void>((resolve) => {
        if (server.listening) server.close(() => resolve());
        else resolve();
      });
      await Promise.race([requests.idle(), clock.sleep(closeGraceMs)]);
      inside.close();
      await connections.close(clock);
      await closed;
      await shared.audit.close();
      shared.registry.close();
      shared.policies.close();
      shared.quotas.close();
      shared.ownership?.close();
    },
  };
}

function exposeCertificates(
  shown: ServingCertificates,
  replaced: () => void,
): Pick<
  ApiServer,
  'readDefaultCertificate' | 'replaceCertificate' | 'showCustom' | 'showIssued' | 'showPinned'
> {
  const { showCustom, showIssued, showPinned, readDefault: readDefaultCertificate } = shown;
  return {
    showCustom,
    showIssued,
    showPinned,
    readDefaultCertificate,
    replaceCertificate(tls, outward) {
      shown.replaceMember(tls, outward);
      replaced();
    },
  };
}

function createServer(
  { authorities, tls, outward }: ApiServerDeps,
  links: ClusterLinkCache,
  logger: Logger,
): { server: Http2SecureServer; shown: ServingCertificates } {
  // Provides the acceptable issuer names for client certificates. The names do not change when the CA is rotated.
  const ca = authorities().join('');
  const server = createSecureServer({
    cert: tls.certPem,
    key: tls.keyPem,
    ca,
    allowHTTP1: true,
    ...upgradeOptions,
    minVersion,
    SNICallback: (serverName, decide) =>
      decide(null, links.answering(serverName)?.context() ?? shown.choose(serverName)),
    // Any client may connect. Authentication and authorization happen per request.
    requestCert: true,
    rejectUnauthorized: false,
    handshakeTimeout: handshakeTimeoutMs,
    settings: { maxConcurrentStreams: http2.maxConcurrentStreams },
    maxSessionMemory: http2.maxSessionMemoryMB,
  });
  const shown = createServingCertificates({
    member: tls,
    common: { ca, minVersion },
    setDefault: (options) => server.setSecureContext(options),
  });
  if (outward !== undefined) shown.replaceMember(tls, outward);
  catchListenerErrors(server, logger);
  server.on('tlsClientError', (error) => {
    logger.debug({ error: describeError(error) }, 'a TLS handshake failed');
  });
  server.on('sessionError', (error) => {
    logger.debug({ error: describeError(error) }, 'an HTTP/2 session failed');
  });
  return { server, shown };
}

function isOfRevokedLink(socket: PeerCertificateSource, links: ClusterLinkCache): boolean {
  const serverName = serverNameOf(socket);
  if (parseLinkServerName(serverName) === undefined) return false;
  const known = links.answering(serverName);
  if (known?.link.spec.preSharedKeySecret === undefined) return known === undefined;
  // A new pre-shared key can replace the link's peer.
  return known.record.peer?.fingerprint !== readPeerKeySha256(socket);
}

function hasGoodLogin(socket: PeerCertificateSource, { authenticate }: ListenerDeps): boolean {
  try {
    return authenticate(socket) !== anonymousUser;
  } catch {
    return false; // The authenticator throws for a login that is no longer valid.
  }
}

/** Builds the dependencies that this member's request handlers and controllers share. */
function buildShared(
  deps: ApiServerDeps,
  links: ClusterLinkCache,
  stopping: AbortSignal,
): ControllerDeps & Omit<ListenerDeps, 'connectAs' | 'findLxd'> {
  const { store, clock, logger, authorities, subresources = [] } = deps;
  const registry = createKindRegistry(store, logger);
  const policies = createPolicyCache(store);
  const authorizer = withMemberSecretAccess(createAuthorizer(policies), store);
  const asking = { ...deps, authorizer, registry, log: deps.audit, others: deps.otherMembers };
  const logins = buildLogins(deps, links, registry);
  const flow = createFlowControl();
  const metrics = createApiMetrics({ store, registry, flow, version: deps.version });
  const dropped = (lines: number): void => metrics.countDroppedAudit(lines);
  const discovery = createDiscovery(registry, subresources);
  return {
    store,
    clock,
    logger,
    registry,
    policies,
    ...logins,
    flow,
    metrics,
    authorities,
    subresources,
    stopping,
    quotas: createQuotas(store),
    ownerLimits: new TenantWriteLimits(clock),
    ownership: deps.audit && createOwnershipIndex(store),
    hideHostPaths: createPathHider(store, deps.ownDirectories, logger),
    ...deps.planner,
    readUsage: deps.readUsage ?? (() => Promise.resolve(new Map())),
    authorizer,
    queries: new Map([
      [auditEvents.plural, createAuditQuery(asking)],
      [permissions.plural, createPermissionsQuery(asking)],
      [policyViolations.plural, createPolicyViolationsQuery(asking)],
      [usages.plural, createUsagesQuery(asking)],
    ]),
    signCertificate: deps.signCertificate,
    audit: deps.audit === undefined ? noAuditLog : createAuditLog(deps.audit, { clock, logger, dropped }),
    firstSight: createInitialSync(store),
    awaitInstanceStatus: deps.awaitInstanceStatus,
    findBlock: deps.findBlock ?? (() => undefined),
    extraRoutes: [...(deps.extraRoutes ?? []), createWebRoute({ ...deps, ...logins })],
    pathHandlers: [
      (exchange) => discovery.answer(exchange),
      createHealthHandler({ store, registry, clock, stopping }, deps.healthChecks),
      createMetricsHandler(metrics, deps.formatMetrics),
      createVersionHandler(deps.version),
      createOpenApiHandler(registry),
      createIndexHandler(registry),
    ],
  };
}

/** Builds the authenticators. */
function buildLogins(deps: ApiServerDeps, links: ClusterLinkCache, registry: KindRegistry) {
  const { store, clock, logger, tokenKeys } = deps;
  const identities = createIdentityCache(store);
  const tokens = createServiceAccountTokens(tokenKeys, { store, clock });
  const oidcSettings = createOidcSettings(store);
  const oidc = createOidcIssuer({ settings: oidcSettings, clock, logger });
  const logins = {
    identities,
    tokens,
    oidcSettings,
    oidc,
    seals: createStringCipher(tokenKeys, clock),
    authenticate: withLinkAuthentication(
      links,
      withTrustedCertificates(
        { store, clock, identities },
        createCertificateAuthenticator({ ...deps, identities }),
      ),
    ),
    authenticateToken: createTokenAuthenticator(tokens, [oidc]),
  };
  return { ...logins, sessions: new Sessions({ ...deps, ...logins, registry }) };
}

/**
 * Answers `Expect: 100-continue`, except for a pipelined request: Node's default would write that 100 response into the middle
 * of the previous response. The client then sends its body without one.
 */
function inviteBodies(server: Http2SecureServer): void {
  server.on('checkContinue', (request: AnyRequest, response: AnyResponse) => {
    const isNext = 'stream' in response || response.socket !== null;
    if (isNext) response.writeContinue();
    server.emit('request', request, response);
  });
}
