import { effect, signal } from '@preact/signals';

import type { KubernetesObject } from '../../src/api/meta.ts';

export type PaneKind = 'console' | 'log' | 'screen' | 'shell';

export interface Pane {
  /** Also the ID under which the member keeps a shell. */
  readonly id: string;
  readonly kind: PaneKind;
  readonly namespace: string;
  readonly name: string;
}

interface DockState {
  readonly panes: readonly Pane[];
  readonly currentId?: string | undefined;
}

const key = 'dock';

/** The dock's state survives a reload of this tab, and so do its shells. */
export const dock = signal(JSON.parse(sessionStorage.getItem(key) ?? '{"panes":[]}') as DockState); // as written below
effect(() => sessionStorage.setItem(key, JSON.stringify(dock.value)));

export const dockSize = signal<'folded' | 'full' | 'usual'>('usual');

/** Every shell gets a new pane. Other kinds have one pane per instance. */
export function openPane(kind: PaneKind, { metadata: { name, namespace = '' } }: KubernetesObject): void {
  const { panes } = dock.peek();
  const known = panes.find(
    (one) => kind !== 'shell' && one.kind === kind && one.name === name && one.namespace === namespace,
  );
  const pane = known ?? { id: crypto.randomUUID(), kind, namespace, name };
  dock.value = { panes: known === undefined ? [...panes, pane] : panes, currentId: pane.id };
  if (dockSize.peek() === 'folded') dockSize.value = 'usual';
}

export function closePane({ id }: Pane): void {
  const panes = dock.peek().panes.filter((one) => one.id !== id);
  const { currentId } = dock.peek();
  dock.value = { panes, currentId: currentId === id ? panes.at(-1)?.id : currentId };
}

export function isOpen({ id }: Pane): boolean {
  return dock.peek().panes.some((one) => one.id === id);
}
