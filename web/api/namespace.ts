import { computed } from '@preact/signals';

import { instances } from '../../src/api/generated/resources.ts';
import { defaultNamespace } from '../../src/api/names.ts';
import type { ObjectName } from '../../src/api/resource.ts';
import { readQuery } from './address.ts';
import { may } from './rights.ts';
import { session } from './session.ts';

export const seesAllNamespaces = computed(() => may({ verb: 'list', resource: instances }) !== false);

const memoryOf = (user = ''): string => `namespace of ${user}`;

/** Where the person who is signed in begins, unless they see all. */
export function rememberNamespace(name: string): void {
  localStorage.setItem(memoryOf(session.value?.user?.name), name);
}

/** The one that lists show; undefined for all. The API cannot tell tenants which are theirs, so theirs is the last that they chose. */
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

/** Where what is made goes, unless the person says otherwise. */
export function namespaceForNew(): string {
  return namespace.value ?? defaultNamespace;
}

/** With its namespace unless that is the one at hand: any tenant can make a namesake. */
export function nameClearly({ name, namespace: own }: ObjectName): string {
  return own === undefined || own === namespaceForNew() ? name : `${own}/${name}`;
}
