import { useSignal } from '@preact/signals';
import { ArrowRight, type IconNode } from 'lucide';
import { useLayoutEffect } from 'preact/hooks';

import * as kinds from '../../src/api/generated/resources.ts';
import type { KubernetesObject } from '../../src/api/meta.ts';
import { navigate, openObject } from '../api/address.ts';
import { namespace } from '../api/namespace.ts';
import { listObjects } from '../api/objects.ts';
import type { AnyResource } from '../model/kinds.ts';
import { linkToPage } from '../model/links.ts';
import { spellOut } from '../model/words.ts';
import { listOffers } from '../objects/actions.tsx';
import { listCreateActions } from '../objects/object-list.tsx';
import type { View } from '../objects/view.ts';
import { findView, places, sections } from '../views/sections.ts';
import { closeDialog, Dialog } from '../widgets/dialog.tsx';
import { Icon } from '../widgets/icon.tsx';
import { stepBy } from '../widgets/menu.tsx';
import { attempt, report } from '../widgets/toasts.tsx';

interface Hit {
  readonly label: string;
  readonly note?: string | undefined;
  readonly icon?: IconNode | undefined;
  readonly whyNot?: string | undefined;
  readonly isDeed?: boolean;
  readonly run: () => unknown;
}

const maxHits = 12;
const searched: readonly AnyResource[] = [
  kinds.instances,
  kinds.members,
  kinds.images,
  kinds.profiles,
  kinds.storagePools,
  kinds.storageVolumes,
  kinds.networks,
];

/** Ranks exact matches first, then prefix matches, then substring matches. */
function findObjects(text: string): readonly { readonly view: View; readonly object: KubernetesObject }[] {
  const rankOf = ({ metadata: { name } }: KubernetesObject): number =>
    name === text ? 0 : name.startsWith(text) ? 1 : 2;
  return searched
    .flatMap((resource) => {
      const view = findView(resource) ?? { resource };
      const { items } = listObjects(resource, namespace.value);
      return items.filter(({ metadata }) => metadata.name.includes(text)).map((object) => ({ view, object }));
    })
    .sort((a, b) => rankOf(a.object) - rankOf(b.object))
    .slice(0, maxHits);
}

function describe({ kind, metadata }: KubernetesObject): string {
  return spellOut(kind) + (metadata.namespace === undefined ? '' : ` in ${metadata.namespace}`);
}

/** An exact name selects only that object: if web is running, `start web` and Enter must not start web-2. */
function findDeeds(text: string): readonly Hit[] {
  const words = text.split(/\s+/);
  const verb = words.slice(0, -1).join(' ');
  const name = words.at(-1) ?? '';
  if (verb === '') return [];
  const found = findObjects(name);
  const named = found.filter(({ object }) => object.metadata.name === name);
  return (named.length > 0 ? named : found).flatMap(({ view, object }) =>
    listOffers(view, [object], ({ label }) => label.toLowerCase().startsWith(verb)).map((offer) => ({
      ...offer,
      isDeed: true,
      label: `${offer.label} ${object.metadata.name}`,
      note: describe(object),
    })),
  );
}

/** `web` finds an object or a page; `sh web` and `evacuate n1` run an action on an object. */
function findHits(input: string): readonly Hit[] {
  const text = input.trim().toLowerCase();
  const others = [
    { label: 'Problems', href: linkToPage('problems') },
    { label: 'Apply YAML', href: linkToPage('apply') },
    { label: 'Account and shortcuts', href: linkToPage('account') },
  ];
  const pages: readonly Hit[] = [
    ...sections.map(({ title, icon, places: [first] }) => ({
      label: title,
      icon,
      run: () => navigate(first?.href ?? ''),
    })),
    ...[...others, ...places].map(({ label, href }) => ({ label, run: () => navigate(href) })),
    ...places.flatMap(({ view }) => (view === undefined ? [] : listCreateActions(view))),
  ];
  const fitting = pages.filter(
    ({ label }, index) =>
      label.toLowerCase().includes(text) && pages.findIndex((one) => one.label === label) === index,
  );
  const objects = (text === '' ? [] : findObjects(text)).map(({ view, object }) => ({
    label: object.metadata.name,
    note: describe(object),
    run: () => openObject(view.resource, object),
  }));
  const isExact = ({ label }: Hit): number => Number(label.toLowerCase() === text);
  return [...findDeeds(text), ...objects, ...fitting]
    .sort((a, b) => isExact(b) - isExact(a))
    .slice(0, maxHits);
}

/**
 * Returns the hit that Enter selects. An ambiguous action has no default: any tenant can create a same-named object that
 * sorts first.
 */
function findIndex(hits: readonly Hit[], chosen: number | undefined): number {
  const [first, ...rest] = hits;
  const isUnclear = first?.isDeed === true && rest.some(({ label }) => label === first.label);
  return Math.min(chosen ?? (isUnclear ? -1 : 0), hits.length - 1);
}

export function Palette() {
  const text = useSignal('');
  const chosen = useSignal<number | undefined>(undefined);
  const hits = findHits(text.value);
  const index = findIndex(hits, chosen.value);
  useLayoutEffect(
    () => document.getElementById(`hit-${index}`)?.scrollIntoView({ block: 'nearest' }),
    [index],
  );
  const take = (hit: Hit | undefined): void => {
    if (hit === undefined) return;
    closeDialog();
    if (hit.whyNot === undefined) attempt(hit.run);
    else report({ text: hit.whyNot });
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    // Search again, because Enter may come before the last letter is rendered.
    if (event.key === 'Enter') {
      const now = findHits(text.peek());
      take(now[findIndex(now, chosen.peek())]);
    } else if (event.key.startsWith('Arrow') && stepBy(event.key, index, hits.length) !== undefined)
      chosen.value = stepBy(event.key, index, hits.length) || 0;
    else return;
    event.preventDefault();
  };
  return (
    <Dialog title="Search or run a command" look="palette">
      <input
        type="text"
        role="combobox"
        aria-label="Search or run a command"
        aria-expanded={hits.length > 0}
        aria-controls="hits"
        aria-activedescendant={index < 0 ? undefined : `hit-${index}`}
        placeholder="A name, a page, or “shell web”, “evacuate n1”"
        autocomplete="off"
        spellcheck={false}
        onInput={({ currentTarget }) => ((text.value = currentTarget.value), (chosen.value = undefined))}
        onKeyDown={onKeyDown}
      />
      <ul id="hits" role="listbox" aria-label="Results" hidden={hits.length === 0}>
        {hits.map((hit, at) => (
          <li
            id={`hit-${at}`}
            role="option"
            aria-selected={at === index}
            aria-disabled={hit.whyNot !== undefined}
            onClick={() => take(hit)}
          >
            <Icon of={hit.icon ?? ArrowRight} />
            <span>{hit.label}</span>
            <span class="muted">{hit.whyNot ?? hit.note}</span>
          </li>
        ))}
      </ul>
      {hits.length > 0 && index < 0 && <p class="empty">Several objects have this name. Select one.</p>}
      {hits.length === 0 && <p class="empty">No results.</p>}
    </Dialog>
  );
}
