import { useSignal } from '@preact/signals';
import { Columns3, Group, Plus, Search, SquareChevronRight, X } from 'lucide';
import type { ComponentChildren } from 'preact';
import { useMemo, useRef } from 'preact/hooks';

import type { KubernetesObject } from '../../src/api/meta.ts';
import { keyOf } from '../../src/api/resource.ts';
import { navigate, readQuery, setQuery } from '../api/address.ts';
import { nameClearly, namespace, namespaceForNew } from '../api/namespace.ts';
import { listObjects, type Objects } from '../api/objects.ts';
import { describeError } from '../api/request.ts';
import { findObstacle } from '../api/rights.ts';
import { referTo, nameForKubectl } from '../model/kinds.ts';
import { linkToNew } from '../model/links.ts';
import { groupRows, parseFilter, selectObjects } from '../model/rows.ts';
import { statusSummaryOf } from '../../src/api/status-summary.ts';
import { capitalize, formatCommand, spellOut, spellWithin, pluralOf } from '../model/words.ts';
import { Button, Command } from '../widgets/button.tsx';
import { closeDialog, Dialog, showDialog } from '../widgets/dialog.tsx';
import { Icon } from '../widgets/icon.tsx';
import { useKeys } from '../widgets/keys.ts';
import { Loading } from '../widgets/lazy.tsx';
import { openMenu, type MenuItem } from '../widgets/menu.tsx';
import { Badge, ObjectLink, PageHead } from '../widgets/parts.tsx';
import { Actions } from './actions.tsx';
import { listColumns } from './columns.tsx';
import { ObjectTable } from './object-table.tsx';
import { Overview } from './overview.tsx';
import type { Column, View } from './view.ts';
import { confineField } from '../model/confine-field.ts';

type Columns = readonly Column<KubernetesObject>[];

export function titleOf({ title, resource: { kind, plural } }: View): string {
  return title ?? (plural === kind.toLowerCase() ? spellOut(kind) : pluralOf(spellOut(kind)));
}

/** Returns the ways to create an object, the usual one first. */
export function listCreateActions({ resource, makers, moreMakers = [] }: View): readonly MenuItem[] {
  const form = {
    label: `New ${spellWithin(resource.kind)}`,
    icon: Plus,
    run: () => navigate(linkToNew(resource)),
  };
  return (makers ?? [form, ...moreMakers]).map((maker) => ({
    ...maker,
    whyNot: findObstacle({
      verb: 'create',
      resource,
      namespace: namespaceForNew(),
    }),
  }));
}

export function ObjectList({ view, tabs }: { readonly view: View; readonly tabs: ComponentChildren }) {
  const selection = useSignal<ReadonlySet<string | undefined>>(new Set());
  const filter = readQuery('q');
  const group = readQuery('group');
  const chosen = readQuery('columns');
  const openKey = readQuery('open');
  const sort = readQuery('sort') || (view.sort ?? '');
  const all = useMemo(() => listColumns(view).map(confineField), [view, namespace.value]);
  const columns = useMemo(() => chooseColumns(all, chosen), [all, chosen]);
  const besidePanel = useMemo(
    () => columns.filter(({ key }, index) => index < 2 || key === 'namespace'),
    [columns],
  );
  const objects = listObjects(view.resource, namespace.value);
  const found = selectObjects(objects.items, all, { filter, sort });
  const [first, ...others] =
    selection.value.size === 0 ? [] : found.filter(({ metadata }) => selection.value.has(metadata.uid));
  const selected = first === undefined ? [] : [first, ...others];
  const open = objects.get(openKey);
  const title = titleOf(view);
  const makers = listCreateActions(view);
  useKeys((key) => {
    if (key === 'Escape' && (open ?? first) !== undefined)
      return () => (open === undefined ? (selection.value = new Set()) : setQuery({ open: '' }));
    return key === 'n' && makers[0]?.whyNot === undefined ? makers[0]?.run : undefined;
  });
  const counted = [...new Set([found.length, objects.items.length])]
    .map((one) => one.toLocaleString('en'))
    .join(' of ');
  return (
    <div class="page filled">
      <PageHead
        title={title}
        note={
          <span class="count" role="status" aria-label="Count">
            {objects.isLoaded && objects.refusal === undefined ? counted : ''}
          </span>
        }
      >
        {makers.toReversed().map(({ label, icon, whyNot, run }) => (
          <Button
            key={label}
            label={label}
            icon={icon}
            whyNot={whyNot}
            look={label === makers[0]?.label ? 'primary' : undefined}
            onPress={run}
          />
        ))}
      </PageHead>
      {tabs}
      <div class="toolbar">
        <Filter columns={all} sample={objects.items[0]} />
        {first === undefined ? (
          <Arrange view={view} all={all} objects={objects.items} />
        ) : (
          <div class="buttons" role="group" aria-label="Selection">
            <span class="muted">{selected.length} selected</span>
            <Actions view={view} objects={[first, ...others]} />
          </div>
        )}
      </div>
      <div class={open === undefined ? 'list-and-panel' : 'list-and-panel beside-panel'}>
        {found.length === 0 ? (
          <Empty objects={objects} title={title} />
        ) : (
          <ObjectTable
            view={view}
            title={title}
            sort={sort}
            openKey={openKey}
            selection={selection}
            selected={selected}
            columns={open === undefined ? columns : besidePanel}
            rows={groupRows(found, all, group)}
          />
        )}
        {open !== undefined && <Panel view={view} object={open} />}
      </div>
    </div>
  );
}

function chooseColumns(all: Columns, chosen: string): Columns {
  const keys = chosen.split(',');
  return all.filter(
    ({ key, isExtra }, index) => index === 0 || (chosen === '' ? isExtra !== true : keys.includes(key)),
  );
}

function Filter({
  columns,
  sample,
}: {
  readonly columns: Columns;
  readonly sample: KubernetesObject | undefined;
}) {
  const input = useRef<HTMLInputElement>(null);
  useKeys((key) => (key === '/' ? () => input.current?.focus() : undefined));
  // A time makes a poor example.
  const column = columns
    .slice(1)
    .find((one) => sample === undefined || !/^\d{4}-\d\d-/.test(one.text(sample) ?? ''));
  const value = sample && column?.text(sample)?.toLowerCase().replaceAll(' ', '-').slice(0, 20);
  return (
    <label class="filter">
      <Icon of={Search} />
      <input
        ref={input}
        type="search"
        aria-label="Filter"
        placeholder={`Filter: text, ${value ? `${column?.key ?? ''}:${value}, ` : ''}label:app=web, is:problem`}
        title={`Keys: ${columns.map(({ key }) => key).join(', ')}, label. A leading - excludes; a trailing * matches a prefix.`}
        value={readQuery('q')}
        spellcheck={false}
        onInput={({ currentTarget }) => setQuery({ q: currentTarget.value })}
        onKeyDown={(event) => {
          if (event.key !== 'Enter' && event.key !== 'ArrowDown') return;
          event.preventDefault();
          document.querySelector<HTMLElement>('.objects tbody a')?.focus();
        }}
      />
    </label>
  );
}

interface ArrangeProps {
  readonly view: View;
  readonly all: Columns;
  readonly objects: readonly KubernetesObject[];
}

function Arrange({ view, all, objects }: ArrangeProps) {
  const listGroups = (): readonly MenuItem[] => {
    const labels = new Set(objects.flatMap(({ metadata }) => Object.keys(metadata.labels ?? {})));
    const choices = [
      ...all
        .slice(1)
        .filter(({ key, isNumber }) => isNumber !== true && !['labels', 'created'].includes(key)),
      ...[...labels].slice(0, 10).map((label) => ({ key: `label:${label}`, title: `Label ${label}` })),
    ];
    return choices.map(({ key, title: label }) => {
      const isChecked = readQuery('group') === key;
      return { label, isChecked, run: () => setQuery({ group: isChecked ? '' : key }) };
    });
  };
  const listChoices = (): readonly MenuItem[] => {
    const shown = new Set(chooseColumns(all, readQuery('columns')).map(({ key }) => key));
    return all.slice(1).map(({ key, title: label }) => ({
      label,
      isChecked: shown.has(key),
      run: () => setQuery({ columns: [...shown.symmetricDifference(new Set([key]))].join() }),
    }));
  };
  return (
    <div class="buttons">
      <Button
        label="Group"
        icon={Group}
        look="quiet"
        opensMenu
        onPress={(button) => openMenu(button, listGroups)}
      />
      <Button
        label="Columns"
        icon={Columns3}
        look="quiet"
        opensMenu
        onPress={(button) => openMenu(button, listChoices)}
      />
      <Button
        label="Show kubectl command"
        icon={SquareChevronRight}
        isIconOnly
        look="quiet"
        onPress={() => showCommand(view)}
      />
    </div>
  );
}

function showCommand({ resource }: View): void {
  const terms = parseFilter(readQuery('q'), resource.kind === 'Instance' ? ['member'] : []);
  const describeAll = (
    wanted: string,
    say: (value: string, isNegated: boolean) => string,
  ): readonly string[] =>
    terms.flatMap(({ key, values: [value = '', more], isNegated }) =>
      key === wanted && more === undefined && /[^*]$/.test(value) ? [say(value, isNegated)] : [],
    );
  const labels = describeAll('label', (value, not) =>
    !not ? value : value.includes('=') ? value.replace('=', '!=') : `!${value}`,
  );
  const fields = describeAll('member', (value, not) => `status.member${not ? '!=' : '='}${value}`);
  const scope = namespace.peek() === undefined ? ['-A'] : ['-n', namespace.peek() ?? ''];
  const words = [
    'kubectl',
    'get',
    nameForKubectl(resource),
    ...(resource.namespaced ? scope : []),
    ...(labels.length > 0 ? ['-l', labels.join()] : []),
    ...(fields.length > 0 ? ['--field-selector', fields.join()] : []),
  ];
  showDialog(
    <Dialog title="Equivalent command">
      <div class="stack">
        <Command text={formatCommand([...words, '-w'])} />
        {terms.length > labels.length + fields.length && (
          <p class="hint">The rest of this filter has no kubectl equivalent.</p>
        )}
        <div class="dialog-buttons">
          <Button label="Close" onPress={closeDialog} />
        </div>
      </div>
    </Dialog>,
  );
}

function Empty({
  objects: { isLoaded, refusal, error, items },
  title,
}: {
  readonly objects: Objects<KubernetesObject>;
  readonly title: string;
}) {
  if (!isLoaded && error === undefined) return <Loading />;
  const where = namespace.value === undefined ? '' : ` in namespace ${namespace.value}`;
  const none =
    items.length > 0
      ? 'No results match the filter.'
      : `No ${title.replace(/^(?!Git )[A-Z](?![A-Z])/, (first) => first.toLowerCase())}${where}.`;
  return <p class="empty">{refusal ?? (isLoaded ? none : capitalize(describeError(error)))}</p>;
}

function Panel({ view, object }: { readonly view: View; readonly object: KubernetesObject }) {
  return (
    <aside class="panel" aria-label={`Details of ${object.metadata.name}`} tabIndex={0}>
      <div class="panel-head">
        <h2>
          <ObjectLink to={referTo(view.resource, object)}>{nameClearly(object.metadata)}</ObjectLink>
        </h2>
        <Badge standing={statusSummaryOf(object)} />
        <Button label="Close" icon={X} isIconOnly look="quiet" onPress={() => setQuery({ open: '' })} />
      </div>
      <Overview key={keyOf(object)} view={view} object={object} />
    </aside>
  );
}
