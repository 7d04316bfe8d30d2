import { Readable } from 'node:stream';
import { setImmediate as letOthersWork } from 'node:timers/promises';
import { apiError } from '../api/api-error.ts';
import type { KubernetesObject } from '../api/meta.ts';
import { controllerComponent, controllersGroup } from '../api/names.ts';
import { resourcePath, type ObjectName, type Resource } from '../api/resource.ts';
import { asStateChange } from '../apiserver/admission/state-change.ts';
import type { User } from '../apiserver/authn/user.ts';
import { forbidden } from '../apiserver/authz/authorizer.ts';
import { createPolicyCache } from '../apiserver/authz/policy-cache.ts';
import { attributesOf } from '../apiserver/authz/request-attributes.ts';
import { TenantWriteLimits } from '../apiserver/flow/tenant-write-limits.ts';
import type { AnyRequest, Exchange } from '../apiserver/http/exchange.ts';
import { parseRequestInfo } from '../apiserver/http/request-info.ts';
import { createQuotas } from '../apiserver/quota/quotas.ts';
import { createKindRegistry } from '../apiserver/registry/create-kind-registry.ts';
import type { KindRegistry } from '../apiserver/registry/kind-registry.ts';
import { prefixOf, storageKey } from '../apiserver/registry/storage-key.ts';
import { isReview } from '../apiserver/reviews/serve-access-review.ts';
import { decodeStoredJson } from '../apiserver/schema/decode-json.ts';
import { encodeJson } from '../apiserver/schema/encode-json.ts';
import { dispatch, type DispatchDeps } from '../apiserver/verbs/dispatch.ts';
import { silentLogger } from '../base/logger.ts';
import { withQuery, type ApiRequest } from '../runtime/request.ts';
import { OverlayStore } from './overlay-store.ts';

const changesPerTurn = 10;
const controller: User = { name: controllerComponent, groups: [controllersGroup] };

/** Runs API requests through the server's own verbs and admission, on a store whose writes stay in memory. */
export class Sandbox implements Disposable {
  readonly store: OverlayStore;
  /** What the requests would have returned as Warning headers. */
  readonly warnings = new Set<string>();
  readonly #exchange: Exchange;
  readonly #opened = new DisposableStack();
  #deps: DispatchDeps;
  #turns = 0;

  constructor(deps: DispatchDeps, exchange: Exchange) {
    const store = new OverlayStore(deps.store);
    const close = (one: { close(): void }): void => one.close();
    this.store = store;
    this.#exchange = exchange;
    // The authorizer stays the real one: a binding that is only planned grants nothing.
    this.#deps = {
      ...deps,
      store,
      forecastWrite: undefined,
      policies: this.#opened.adopt(createPolicyCache(store), close),
      quotas: this.#opened.adopt(createQuotas(store), close),
      ownerLimits: new TenantWriteLimits(deps.clock),
    };
  }

  [Symbol.dispose](): void {
    this.#opened.dispose();
  }

  get registry(): KindRegistry {
    return this.#deps.registry;
  }

  /** Also serves the kinds that later requests define. That costs a new compilation of each schema that is used. */
  followDefinitions(): void {
    const registry = this.#opened.adopt(createKindRegistry(this.store, silentLogger), (one) => one.close());
    this.#deps = { ...this.#deps, registry };
  }

  /** Call before each change. Lets the member serve other requests, and ends a plan that is past its deadline. */
  async takeTurn(): Promise<void> {
    this.#turns += 1;
    if (this.#turns % changesPerTurn === 0) await letOthersWork();
    await this.#exchange.pace();
    this.#exchange.signal.throwIfAborted();
  }

  /** Reads an object without checking any permission. */
  peek<T extends KubernetesObject>(resource: Resource<T>, name: ObjectName): T | undefined {
    const entry = this.store.get(storageKey(prefixOf(resource), name));
    if (entry === undefined) return undefined;
    const object = decodeStoredJson(entry.value) as T; // validated when written
    return { ...object, metadata: { ...object.metadata, resourceVersion: String(entry.revision) } };
  }

  /** Throws the 403 of a GET. */
  checkMayRead(user: User, resource: Resource<KubernetesObject>, name: ObjectName): void {
    this.#authorize(user, { method: 'GET', path: resourcePath(resource, name) });
  }

  /** Rejects with the refusal that the real request would get. */
  async send(user: User, apiRequest: ApiRequest): Promise<void> {
    const { info, url } = this.#authorize(user, apiRequest);
    const kind = this.registry.find(info.group, info.version, info.resource);
    if (kind === undefined || isReview(kind))
      throw apiError('BadRequest', `${info.resource} are not objects that the cluster stores`);
    const { method, body, contentType = 'application/json' } = apiRequest;
    const chunks = body === undefined ? [] : [Buffer.from(encodeJson(body))];
    const stream = Object.assign(Readable.from(chunks), { headers: { 'content-type': contentType } });
    const exchange: Exchange = {
      ...this.#exchange,
      method,
      url,
      info,
      request: stream as unknown as AnyRequest, // the verbs that write read only its body and headers
      // The body of the plan has been counted already.
      body: { ...this.#exchange.body, take: () => undefined },
      warnings: this.warnings,
      log: { user: user.name },
    };
    await dispatch(this.#deps, {
      exchange,
      info,
      kind,
      user,
      representation: { shape: 'object', encoding: 'json', metaVersion: 'v1' },
      term: undefined,
      isStillAllowed: () => Promise.resolve(true),
    });
  }

  async sendAsController(request: ApiRequest): Promise<void> {
    await this.takeTurn();
    await this.send(controller, request);
  }

  #authorize(user: User, { method, path, query = {} }: ApiRequest) {
    const url = new URL(withQuery(path, query), this.#exchange.url);
    const info = parseRequestInfo(method, url);
    // A name such as ".." would lead to another path.
    if (info?.isResource !== true || url.pathname !== path)
      throw apiError('BadRequest', 'the name or namespace is not valid');
    const asked = attributesOf(info, url.searchParams);
    const ways = [asked, asStateChange(asked) ?? asked];
    if (!ways.some((way) => this.#deps.authorizer.decide(user, way).isAllowed)) throw forbidden(user, asked);
    return { info, url };
  }
}
