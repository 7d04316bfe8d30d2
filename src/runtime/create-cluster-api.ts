import { ignoreReasons } from '../api/api-error.ts';
import { tombstoneHeader } from '../api/declared/refusals.ts';
import type { KubernetesObject } from '../api/meta.ts';
import type { ObjectName, Resource } from '../api/resource.ts';
import { resourcePath } from '../api/resource.ts';
import { systemClock } from '../base/clock.ts';
import { isJsonObject } from '../base/json-object.ts';
import { openApiConnection, type ApiEndpoint } from './api-connection.ts';
import type { ClusterApi, ListOptions } from './cluster-api.ts';
import { createRequester, type Query, type RequesterOptions } from './request.ts';
import { watchResource } from './watch-resource.ts';
import { requesterHeader } from '../api/names.ts';

export interface ClusterApiOptions extends ApiEndpoint, Pick<RequesterOptions, 'onWarning'> {
  /** The longest that one request, other than a watch, may take. */
  readonly deadlineMs?: number;
  /** The response size limit, for untrusted servers. */
  readonly maxAnswerBytes?: number;
  /** Makes every write fail for an unknown field, which the server would otherwise drop. */
  readonly fieldValidation?: 'Strict';
}

/** A `ClusterApi` that releases its connections when it is closed. */
export interface ClusterApiConnection extends ClusterApi, Disposable {
  close(): Promise<void>;
}

const defaultDeadlineMs = 15_000;

/**
 * Does not use client-node: its typed path drops unknown metadata and turns times into `Date`s that are written back in
 * another format, and loading it costs every member 60 MB.
 */
export function createClusterApi(options: ClusterApiOptions): ClusterApiConnection {
  const { deadlineMs = defaultDeadlineMs, maxAnswerBytes: maxBytes = Infinity, fieldValidation } = options;
  const connection = openApiConnection(options);
  const send = createRequester({
    connection,
    server: options.server,
    clock: systemClock,
    deadlineMs,
    maxBytes,
    onWarning: options.onWarning,
  });

  return {
    async get<T extends KubernetesObject>(resource: Resource<T>, name: ObjectName, signal: AbortSignal) {
      return send<T>({ method: 'GET', path: resourcePath(resource, name) }, signal).catch(
        ignoreReasons('NotFound'),
      );
    },

    async list<T extends KubernetesObject>(
      resource: Resource<T>,
      listOptions: ListOptions,
      signal: AbortSignal,
    ) {
      const path = resourcePath(resource, namespaceOf(listOptions));
      const query = selectors(listOptions);
      const { metadata, items } = await send<ListBody<T>>({ method: 'GET', path, query }, signal);
      if (!items.every(isJsonObject))
        throw new Error(`the list at ${path} has an item that is not an object`);
      // The items of a list carry no type of their own.
      const { apiVersion, kind } = resource;
      return {
        resourceVersion: metadata.resourceVersion,
        items: items.map((item) => ({ ...item, apiVersion, kind })),
      };
    },

    watch(resource, watchOptions, signal) {
      const path = resourcePath(resource, namespaceOf(watchOptions));
      const query = { ...selectors(watchOptions), resourceVersion: watchOptions.resourceVersion };
      return watchResource({ connection, clock: systemClock, path, query }, signal);
    },

    create(resource, object, signal, { isDryRun = false, ...own } = {}) {
      const path = resourcePath(resource, namespaceOf(object.metadata));
      const query = {
        fieldManager: own.fieldManager,
        fieldValidation: own.fieldValidation ?? fieldValidation,
        dryRun: isDryRun ? 'All' : undefined,
      };
      return send({ method: 'POST', path, query, body: object }, signal);
    },

    update(resource, object, signal) {
      const path = resourcePath(resource, object.metadata);
      return send({ method: 'PUT', path, query: { fieldValidation }, body: object }, signal);
    },

    mergePatch(resource, name, patch, { subresource, fieldManager, isDryRun = false }, signal) {
      const path = resourcePath(resource, name) + (subresource === undefined ? '' : `/${subresource}`);
      const query = { fieldManager, fieldValidation, dryRun: isDryRun ? 'All' : undefined };
      return send({ method: 'PATCH', path, query, body: patch }, signal);
    },

    apply(resource, object, { fieldManager, isForced, isDryRun = false }, signal) {
      const path = resourcePath(resource, object.metadata);
      const query = {
        fieldManager,
        fieldValidation,
        force: isForced ? 'true' : undefined,
        dryRun: isDryRun ? 'All' : undefined,
      };
      const contentType = 'application/apply-patch+yaml';
      return send({ method: 'PATCH', path, query, body: object, contentType }, signal);
    },

    async delete(resource, name, { uid, resourceVersion, requestedBy, purge, isDryRun, tombstone }, signal) {
      const headers = {
        ...(requestedBy !== undefined && { [requesterHeader]: encodeURIComponent(requestedBy) }),
        ...(tombstone && {
          [tombstoneHeader]: `${tombstone.cause} ${encodeURIComponent(tombstone.successor ?? '')}`,
        }),
      };
      const body = {
        apiVersion: 'v1',
        kind: 'DeleteOptions',
        preconditions: { uid, resourceVersion },
        ...(isDryRun === true && { dryRun: ['All'] }),
      };
      const query = purge === true ? { purge: 'true' } : {};
      await send(
        { method: 'DELETE', path: resourcePath(resource, name), query, headers, body },
        signal,
      ).catch(ignoreReasons('NotFound'));
    },

    close() {
      connection.close();
      return Promise.resolve();
    },
    [Symbol.dispose]: () => connection.close(),
  };
}

interface ListBody<T> {
  readonly metadata: { readonly resourceVersion: string };
  readonly items: readonly T[];
}

function namespaceOf({ namespace }: { readonly namespace?: string }): { readonly namespace?: string } {
  return namespace === undefined ? {} : { namespace };
}

function selectors({ labelSelector, fieldSelector, resourceVersion }: ListOptions): Query {
  return { labelSelector, fieldSelector, resourceVersion };
}
