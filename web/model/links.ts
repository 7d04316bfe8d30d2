// All URLs of the page are built and parsed here.
import { webPaths } from '../../src/api/access/web-session.ts';
import {
  findKnownResource,
  groupOf,
  knownResources,
  refer,
  type AnyResource,
  type Reference,
} from './kinds.ts';

export const root = webPaths.page;

export type Query = Readonly<Record<string, string | readonly string[] | undefined>>;

/** URL names for kinds whose API plural is not the familiar word, or is already taken. */
const slugs = new Map([
  ['storagepools', 'storage'],
  ['storagevolumes', 'volumes'],
  ['identities', 'access'],
  ['clusterlinks', 'links'],
  ['sessions', 'signed-in'],
]);

export function formatQuery(query: Query): string {
  const given = Object.entries(query).flatMap(([key, value = []]) => [value].flat().map((one) => [key, one]));
  return new URLSearchParams(given).toString();
}

export function linkToPage(path: string, query: Query = {}): string {
  // These characters stay unescaped: they are harmless in a query, and keep a filter readable.
  const search = formatQuery(query).replace(/%(3A|2F|2C)/g, decodeURIComponent);
  return root + path + (search === '' ? '' : `?${search}`);
}

export function linkToList(resource: AnyResource, query?: Query): string {
  return linkToPage(pathOf(resource), query);
}

export function linkToNew(resource: AnyResource, query?: Query): string {
  return linkToPage(`new/${pathOf(resource)}`, query);
}

export function linkTo({ resource, namespace, name }: Reference, tab?: string, query?: Query): string {
  // A reference in an object may be any text, and a lone surrogate cannot be encoded.
  const steps = [namespace, name, tab]
    .filter((step) => step !== undefined)
    .map((step) => encodeURIComponent(step.toWellFormed()));
  return linkToPage([pathOf(resource), ...steps].join('/'), query);
}

function pathOf(resource: AnyResource): string {
  const { apiVersion, plural } = resource;
  if (findKnownResource(resource) !== undefined) return slugs.get(plural) ?? plural;
  return `kinds/${groupOf(resource) === '' ? 'core/' : ''}${apiVersion}/${plural}`;
}

export type Route =
  | { readonly kind: 'list' | 'new'; readonly resource: AnyResource }
  | { readonly kind: 'object'; readonly reference: Reference; readonly tab: string }
  | { readonly kind: 'page'; readonly name: string };

/** `listServed` is called only for a kind that this release does not know. */
export function readRoute(pathname: string, listServed: () => readonly AnyResource[]): Route {
  const all = pathname.slice(root.length).split('/').filter(Boolean).map(decodeStep);
  const isNew = all[0] === 'new';
  const { resource, rest } = readResource(isNew ? all.slice(1) : all, listServed);
  if (resource === undefined) return { kind: 'page', name: all.join('/') };
  if (isNew) return { kind: 'new', resource };
  const [namespace, name, tab = ''] = resource.namespaced ? rest : [undefined, ...rest];
  if (name === undefined) return { kind: 'list', resource };
  return { kind: 'object', reference: refer(resource, name, namespace), tab };
}

function readResource(
  [first, ...rest]: readonly string[],
  listServed: () => readonly AnyResource[],
): { readonly resource: AnyResource | undefined; readonly rest: readonly string[] } {
  if (first !== 'kinds' || rest.length < 3)
    return { resource: knownResources.find((one) => pathOf(one) === first), rest };
  const [group = '', version = '', plural] = rest;
  const apiVersion = group === 'core' ? version : `${group}/${version}`;
  const resource = listServed().find((one) => one.apiVersion === apiVersion && one.plural === plural);
  return { resource, rest: rest.slice(3) };
}

function decodeStep(step: string): string {
  try {
    return decodeURIComponent(step);
  } catch {
    return step; // it then matches nothing, which the page reports
  }
}
