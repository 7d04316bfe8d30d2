import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Duplex } from 'node:stream';
import type { ImageRemote } from '../api/generated/image-remote.ts';
import type { Network } from '../api/generated/network.ts';
import type { RestrictionSpec } from '../api/generated/restriction.ts';
import type { StoragePool } from '../api/generated/storage-pool.ts';
import type { Clock } from '../base/clock.ts';
import type { JsonObject } from '../base/json-object.ts';
import type { Client } from '../restore/client.ts';
import type { Body } from './body.ts';
import type { Reply } from './reply.ts';
import type { Instance } from '../api/generated/instance.ts';

/** The client that sent a request. */
export interface Caller {
  readonly name: string;
  /** The uid of the Identity or ServiceAccount. Its name could later be reused by another. */
  readonly uid?: string | undefined;
  readonly groups: readonly string[];
  readonly protocol: 'tls' | 'unix';
  readonly address?: string | undefined;
  /** Opens a connection to this member's Kubernetes API as this caller. */
  readonly connect: () => Duplex;
  /** Returns the PEM of the client's certificate. */
  readonly readCertificate?: () => string | undefined;
  /** Returns a function that checks whether the caller's credential is still valid. It works after the request has ended. */
  readonly keepCredential?: () => () => Promise<boolean>;
  /** Makes the listener end this request once `check`, which `keepCredential` returned for another request, fails. */
  readonly dependOnCredential?: (check: () => Promise<boolean>) => void;
  /** Reads the body within the listener's memory budget. */
  readonly readBytes?: () => Promise<Buffer>;
  /** Returns the namespaces in which a RoleBinding names the caller, who may not be allowed to list namespaces. */
  readonly listBoundNamespaces?: () => readonly string[];
}

/** Facts about this member that need no API request as the caller. */
export interface ServerFacts {
  readonly memberName: string;
  readonly version: string;
  /** A tenant may download from any ImageRemote by its name without being allowed to list them, but clients send the URL. */
  readonly listImageRemotes: () => readonly ImageRemote[];
  /** All networks and pools, regardless of RBAC, because a tenant may use them without being allowed to read them. */
  readonly listNetworks: () => readonly Network[];
  readonly listPools: () => readonly StoragePool[];
  readonly findRestriction: (namespace: string) => RestrictionSpec | undefined;
  /** Whether the Cluster grants all the host access that the instance asks for. */
  readonly isGranted: (instance: Instance) => boolean;
  /** `spec.lxdAPI.grantIn` of the Cluster, from a cache, because every write needs it. */
  readonly listGrantingNamespaces: () => readonly string[];
  /** Returns undefined while HTTPS is disabled for LXD's API. */
  readonly describeHttps: () => Promise<HttpsFacts | undefined>;
  /**
   * Adds the certificate to the Identity that holds this secret, and returns false if none does. This and `trustByPassword`
   * are the only writes that are not made as the caller.
   */
  readonly redeemToken: (secret: string, certificatePem: string, signal: AbortSignal) => Promise<boolean>;
  /** Trusts the certificate as an administrator's, or throws if the password is wrong. */
  readonly trustByPassword: (
    login: Pick<Caller, 'address'> & Readonly<Record<'certificate' | 'name' | 'password', string>>,
    signal: AbortSignal,
  ) => Promise<void>;
}

export interface HttpsFacts {
  readonly addresses: readonly string[];
  /** The PEM of the certificate that a new client pins. */
  readonly certificate: string;
  readonly fingerprint: string;
}

/** One request. Its `clusterApi` and `endpoint` act as the caller, and its `namespace` is the project. */
export interface Call extends Client {
  readonly caller: Caller;
  readonly server: ServerFacts;
  readonly clock: Clock;
  readonly request: IncomingMessage;
  /** For a route that writes the response itself. */
  readonly response: ServerResponse;
  readonly query: URLSearchParams;
  /** The decoded value of a `:name` in the route's path. */
  readonly param: (name: string) => string;
  /** A member, or a cluster group with a leading `@`. */
  readonly target: string | undefined;
  readonly recursion: number;
  /** For a request across all projects: the projects to list one by one if the caller may not list cluster-wide. */
  readonly listProjects?: () => readonly string[];
  /** `instances`, or one of its older names, which select one type. */
  readonly collection: 'containers' | 'instances' | 'virtual-machines';
  readonly groups: readonly RouteGroup[];
  readonly operations: OperationRegistry;
  /** Reads the JSON body. */
  readonly readBody: () => Promise<Body>;
  /** Registers a cleanup that runs if the request or its operation fails. */
  readonly onFailure: (cleanUp: (call: Call) => Promise<void>) => void;
  /** Starts work that outlives the request. `run` gets a `Call` whose signal aborts if the operation is cancelled. */
  readonly startOperation: (order: StartOperationOptions) => Reply;
}

export interface Route {
  readonly method: 'DELETE' | 'GET' | 'HEAD' | 'PATCH' | 'POST' | 'PUT';
  /** Below `/1.0`, such as `/instances/:name/state`. A last segment `*name` takes the rest, with its slashes. */
  readonly path: string;
  /** Open to untrusted clients, whose `caller` is anonymous. */
  readonly isPublic?: true;
  /** Returns undefined if it has written the response itself. */
  readonly handle: (call: Call) => Promise<Reply | undefined>;
}

export interface RouteGroup {
  /** The first match wins. */
  readonly routes: readonly Route[];
  /** LXD's API extensions whose behavior these routes provide. */
  readonly extensions: readonly string[];
  /** Operations of the class `token`, which are stored as objects and not in this member's memory. */
  readonly tokens?: {
    readonly list: (call: Call) => Promise<readonly LxdOperation[]>;
    readonly revoke: (call: Call, id: string) => Promise<void>;
  };
}

/** An operation in LXD's wire format. */
export interface LxdOperation {
  readonly id: string;
  readonly class: 'task' | 'token' | 'websocket';
  readonly description: string;
  readonly created_at: string;
  readonly updated_at: string;
  readonly status: 'Cancelled' | 'Failure' | 'Running' | 'Success';
  readonly status_code: number;
  readonly resources: Readonly<Record<string, readonly string[]>> | null;
  readonly metadata: JsonObject | null;
  readonly may_cancel: boolean;
  readonly err: string;
  readonly location: string;
}

export interface StartOperationOptions {
  readonly description: string;
  /** Paths by kind, such as `{ instances: ['/1.0/instances/web'] }`. */
  readonly resources?: Readonly<Record<string, readonly string[]>>;
  readonly metadata?: JsonObject;
  readonly mayCancel?: boolean;
  /** Handles `GET /operations/ID/websocket?secret=`, and gives the operation the class `websocket`. */
  readonly connect?: (call: Call, secret: string) => Promise<void>;
  /** Whether another server may use the operation's secrets over HTTPS, even if it was started on the Unix socket. */
  readonly isForServers?: true;
  /** Maps a request with a valid secret to a call as the operation's owner. Gives the operation the class `token`. */
  readonly lend?: (asking: Call, secret: string) => Call | undefined;
  /** The result, and each value passed to `report`, is merged into the operation's metadata. */
  readonly run: (
    call: Call,
    report: (metadata: JsonObject) => void,
  ) => Promise<JsonObject | undefined> | Promise<void>;
}

export interface TrackedOperation {
  /** The key that identifies the caller who started the operation, from `keyOfCaller`. */
  readonly owner: string;
  readonly project: string;
  readonly connect: StartOperationOptions['connect'];
  readonly lend?: StartOperationOptions['lend'];
  /** Checks that the owner's credential is still valid. Set only if the operation's secrets work without a certificate. */
  readonly isOwnerValid: (() => Promise<boolean>) | undefined;
  readonly cancel: () => void;
  readonly finished: Promise<void>;
  shown: LxdOperation;
}

/** Shows a caller only the operations that they may see. */
export interface OperationRegistry {
  list(caller: Caller): readonly TrackedOperation[];
  find(caller: Caller, id: string): TrackedOperation | undefined;
  /** For a caller whose only credential is one of the operation's secrets, which `connect` verifies. */
  findOfAnybody(id: string): TrackedOperation | undefined;
  /** Returns a function that unsubscribes. */
  subscribe(caller: Caller, changed: (tracked: TrackedOperation) => void): () => void;
}

export const anonymousName = 'system:anonymous';

export function keyOfCaller({ name, uid = '' }: Caller): string {
  return JSON.stringify([name, uid]);
}

export function isTrusted({ caller }: Pick<Call, 'caller'>): boolean {
  return caller.name !== anonymousName;
}
