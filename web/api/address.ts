import { computed, signal } from '@preact/signals';

import type { KubernetesObject } from '../../src/api/meta.ts';
import { referTo, type AnyResource } from '../model/kinds.ts';
import { linkToPage, root, linkTo, type Query } from '../model/links.ts';

/** The URL holds all state of a view, so that every view can be linked to. */
const address = signal(new URL(location.href));

export const pathname = computed(() => address.value.pathname);

const hasNavigated = signal(false);

/** True if the user reached this address within the page, and not by loading it or through the browser's history. */
export function isReachedWithinPage(): boolean {
  return hasNavigated.peek();
}

export function readQuery(name: string): string {
  return address.value.searchParams.get(name) ?? '';
}

/** Keeps the current namespace, unless the link names another one, or all with an empty `ns=`. */
export function navigate(link: string, { replaces = false } = {}): void {
  const next = new URL(link, location.href);
  const chosen = next.searchParams.get('ns') ?? address.peek().searchParams.get('ns');
  const query = { ...Object.fromEntries(next.searchParams), ns: chosen || undefined };
  const target = linkToPage(next.pathname.slice(root.length), query);
  if (replaces) history.replaceState(null, '', target);
  else history.pushState(null, '', target);
  if (!replaces) hasNavigated.value = true;
  address.value = new URL(location.href);
}

/** Changes the view without adding a history entry. An empty value removes the parameter. */
export function setQuery(query: Query): void {
  const { pathname: path, searchParams } = address.peek();
  const merged = Object.entries({ ...Object.fromEntries(searchParams), ...query });
  const kept = merged.filter(([key, value]) => value !== '' || key === 'ns');
  navigate(linkToPage(path.slice(root.length), Object.fromEntries(kept)), { replaces: true });
}

/** Makes plain links to other views navigate without reloading the page. */
export function followLinks(): void {
  addEventListener('popstate', () => {
    hasNavigated.value = false;
    address.value = new URL(location.href);
  });
  addEventListener('click', (event) => {
    const link = event.target instanceof Element ? event.target.closest('a') : null;
    const isModified = event.metaKey || event.ctrlKey || event.shiftKey || event.altKey;
    const href = link?.getAttribute('href') ?? '';
    if (isModified || event.defaultPrevented || !href.startsWith(root) || link?.target !== '') return;
    event.preventDefault();
    navigate(href);
  });
}

export function openObject(resource: AnyResource, object: KubernetesObject, tab?: string): void {
  navigate(linkTo(referTo(resource, object), tab));
}
