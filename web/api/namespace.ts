import { computed } from '@preact/signals';

import { instances } from '../../src/api/generated/resources.ts';
import { defaultNamespace } from '../../src/api/names.ts';
import type { ObjectName } from '../../src/api/resource.ts';
import { readQuery } from './address.ts';
import { may } from './rights.ts';
import { session } from './session.ts';

export const seesAllNamespaces = computed(() => may({ verb: 'list', resource: instances }) !== false);

const memoryOf = (user = ''): string => `namespace of ${user}`;

/** Stores the signed-in user's initial namespace. It is not used for a user who may see all namespaces. */
export function rememberNamespace(name: string): void {
  localStorage.setItem(memoryOf(session.value?.user?.name), name);
}

/** The namespace that lists show; undefined for all. A tenant, who cannot list namespaces, gets the one chosen last. */
export const namespace = computed((): string | undefined => {
  const chosen = readQuery('ns');
  const { name = '' } = session.value?.user ?? {};
  if (chosen !== '') rememberNamespace(chosen);
  if (chosen !== '' || seesAllNamespaces.value) return chosen || undefined;
  return (
    localStorage.getItem(memoryOf(name)) ??
    /^system:serviceaccount:([^:]+)/.exec(name)?.[1] ??
    defaultNamespace
  );
});

/** Returns the default namespace for new objects. */
export function namespaceForNew(): string {
  return namespace.value ?? defaultNamespace;
}

/** Adds the namespace unless it is the current one, because any tenant can create an object of the same name. */
export function nameClearly({ name, namespace: own }: ObjectName): string {
  return own === undefined || own === namespaceForNew() ? name : `${own}/${name}`;
}
