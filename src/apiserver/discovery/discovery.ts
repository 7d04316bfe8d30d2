import { memoize } from '../../base/memoize.ts';
import { parseAccept } from '../http/accept.ts';
import { type HttpResponse, jsonResponse, unknownPathResponse } from '../http/response.ts';
import { cachedDocumentResponse } from '../http/document.ts';
import { type Exchange, headerOf } from '../http/exchange.ts';
import type { KindRegistry } from '../registry/kind-registry.ts';
import type { ResourceKind } from '../registry/resource-kind.ts';
import type { StreamedSubresource } from '../subresources/streamed-subresource.ts';
import {
  buildAggregated,
  buildApiVersions,
  buildGroupList,
  findGroup,
  findResourceList,
} from './discovery-documents.ts';
import { type DiscoveredVersion, discoverVersions } from './resource-list.ts';

export interface Discovery {
  /** Serves `/api`, `/apis` and the paths directly below them. Returns undefined for other paths. */
  answer(exchange: Exchange): HttpResponse | undefined;
}

export function createDiscovery(
  registry: KindRegistry,
  subresources: readonly StreamedSubresource[],
): Discovery {
  // Memoized: every kubectl command runs discovery, and the result changes only with the kinds.
  const discover = memoize((kinds: readonly ResourceKind[]) => discoverVersions(kinds, subresources));
  const versions = (): readonly DiscoveredVersion[] => discover(registry.list());
  return {
    answer(exchange) {
      const [root, ...rest] = exchange.url.pathname.split('/').filter((segment) => segment !== '');
      if (root === 'api') return answerCore(exchange, versions(), rest);
      return root === 'apis' ? answerGroups(exchange, versions(), rest) : undefined;
    },
  };
}

function answerCore(
  exchange: Exchange,
  versions: readonly DiscoveredVersion[],
  [version, ...rest]: readonly string[],
): HttpResponse | undefined {
  if (rest.length > 0) return undefined;
  if (version !== undefined) return orUnknown(findResourceList(versions, '', version));
  const host = headerOf(exchange.request, ':authority') ?? headerOf(exchange.request, 'host') ?? '';
  return answerAggregated(exchange, versions, true) ?? jsonResponse(200, buildApiVersions(host));
}

function answerGroups(
  exchange: Exchange,
  versions: readonly DiscoveredVersion[],
  [group, version, ...rest]: readonly string[],
): HttpResponse | undefined {
  if (rest.length > 0) return undefined;
  if (group === undefined) {
    return answerAggregated(exchange, versions, false) ?? jsonResponse(200, buildGroupList(versions));
  }
  if (version === undefined) return orUnknown(findGroup(versions, group));
  return orUnknown(findResourceList(versions, group, version));
}

function orUnknown(document: object | undefined): HttpResponse {
  return document === undefined ? unknownPathResponse : jsonResponse(200, document);
}

/** Answers in the version that the client asks for, because any other one would break it silently. */
function answerAggregated(
  exchange: Exchange,
  versions: readonly DiscoveredVersion[],
  isCore: boolean,
): HttpResponse | undefined {
  for (const { type, parameters } of parseAccept(headerOf(exchange.request, 'accept'))) {
    if (type !== 'application/json' && type !== '*/*') continue;
    const version = parameters.get('v') ?? '';
    const isAggregated =
      parameters.get('g') === 'apidiscovery.k8s.io' && parameters.get('as') === 'APIGroupDiscoveryList';
    if (!isAggregated) {
      if (parameters.size === 0 || parameters.has('q')) return undefined;
      continue;
    }
    if (version !== 'v2' && version !== 'v2beta1') continue;
    const contentType = `application/json;g=apidiscovery.k8s.io;v=${version};as=APIGroupDiscoveryList`;
    const body = JSON.stringify(buildAggregated(versions, version, isCore));
    return cachedDocumentResponse(exchange, { contentType, body });
  }
  return undefined;
}
