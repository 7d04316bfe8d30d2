import { useSignal, type Signal } from '@preact/signals';
import { ArrowDown, ArrowUp, PanelRight } from 'lucide';
import { Component } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';

import type { KubernetesObject } from '../../src/api/meta.ts';
import { keyOf } from '../../src/api/resource.ts';
import { setQuery } from '../api/address.ts';
import { Heading, type Row } from '../model/rows.ts';
import { statusSummaryOf } from '../../src/api/status-summary.ts';
import { Icon } from '../widgets/icon.tsx';
import { useKeys } from '../widgets/keys.ts';
import { Actions, findKeyAction } from './actions.tsx';
import type { Column, View } from './view.ts';

// As in lists.css. All rows have the same height, so that only the visible ones have to be rendered.
const rowPixels = 48;
const spareRows = 3;
const restMs = 250;

interface TableProps {
  readonly view: View;
  readonly title: string;
  readonly rows: readonly Row<KubernetesObject>[];
  /** Must be the same array for as long as the columns are unchanged. */
  readonly columns: readonly Column<KubernetesObject>[];
  readonly sort: string;
  readonly openKey: string;
  /** The selection is kept by UID, so that an object recreated under the same name is not selected. */
  readonly selection: Signal<ReadonlySet<string | undefined>>;
  readonly selected: readonly KubernetesObject[];
}

export function ObjectTable({ view, title, rows, columns, sort, openKey, selection, selected }: TableProps) {
  const { scroller, start, end, isHurried } = useWindow(rows.length);
  const listObjects = () => rows.flatMap((row) => (row instanceof Heading ? [] : [row]));
  useRowKeys({ view, rows, selection, selected }, scroller);
  const widths = columns.map(({ width }) => (width === undefined ? 'minmax(6rem, 1fr)' : `${width}rem`));
  const style = { '--columns': widths.join(' '), '--buttons': `${1.25 + 2 * countButtons(view)}rem` };
  return (
    <div ref={scroller} class="table-scroller">
      <table class="objects" style={style} aria-label={title} aria-rowcount={rows.length + 1}>
        <thead>
          <tr aria-rowindex={1}>
            <td class="pick">
              <input
                type="checkbox"
                aria-label="Select all"
                checked={selected.length > 0 && selected.length === listObjects().length}
                onChange={({ currentTarget: { checked } }) =>
                  (selection.value = new Set(
                    checked ? listObjects().map(({ metadata }) => metadata.uid) : [],
                  ))
                }
              />
            </td>
            {columns.map((column) => (
              <Head key={column.key} column={column} sort={sort} />
            ))}
            <th scope="col" class="row-actions">
              <span class="unseen">Actions</span>
            </th>
          </tr>
        </thead>
        <tbody style={{ height: `${rows.length * rowPixels}px`, paddingTop: `${start * rowPixels}px` }}>
          {rows.slice(start, end).map((row, offset) =>
            row instanceof Heading ? (
              <tr
                key={`group ${row.title}`}
                class="group"

                aria-rowindex={start + offset + 2}
              >
                <th colSpan={columns.length + 2} scope="rowgroup">
                  {row.title} <span class="count">{row.count}</span>
                </th>
              </tr>
            ) : (
              <ObjectRow
                key={keyOf(row)}
                view={view}
                columns={columns}
                selection={selection}
                isHurried={isHurried}
                object={row}
                index={start + offset}
                isOpen={keyOf(row) === openKey}
              />
            ),
          )}
        </tbody>
      </table>
    </div>
  );
}

/** Of two mutually exclusive actions, such as start and stop, only one is shown. */
function countButtons({ actions = [] }: View): number {
  return 1 + Math.min(3, actions.filter(({ isProminent }) => isProminent).length);
}

function useWindow(rowCount: number) {
  const scroller = useRef<HTMLDivElement>(null);
  const first = useSignal(0);
  const isHurried = useSignal(false);
  const shown = useSignal(Math.ceil(innerHeight / rowPixels));
  useLayoutEffect(() => {
    const element = scroller.current;
    if (element === null) return undefined;
    let timer: number | undefined;
    element.onscroll = () => {
      const next = Math.floor(element.scrollTop / rowPixels);
      isHurried.value = Math.abs(next - first.peek()) > spareRows;
      first.value = next;
      clearTimeout(timer);
      timer = setTimeout(() => (isHurried.value = false), restMs);
    };
    const observer = new ResizeObserver(() => (shown.value = Math.ceil(element.clientHeight / rowPixels)));
    observer.observe(element);
    return () => observer.disconnect();
  }, []);
  const start = Math.max(0, Math.min(first.value, rowCount - shown.value) - spareRows);
  return {
    scroller,
    isHurried: isHurried.value,
    start,
    end: Math.min(rowCount, start + shown.value + 2 * spareRows),
  };
}

function Head({
  column: { key, title, isNumber },
  sort,
}: {
  readonly column: Column<KubernetesObject>;
  readonly sort: string;
}) {
  const order = sort === key ? 'ascending' : sort === `-${key}` ? 'descending' : undefined;
  return (
    <th
      scope="col"
      class={isNumber === true ? 'number' : ''}

      aria-sort={order}
    >
      <button onClick={() => setQuery({ sort: order === 'ascending' ? `-${key}` : key })}>
        {title}
        {order !== undefined && <Icon of={order === 'ascending' ? ArrowUp : ArrowDown} />}
      </button>
    </th>
  );
}

function toggle(selection: TableProps['selection'], { metadata: { uid } }: KubernetesObject): void {
  selection.value = selection.peek().symmetricDifference(new Set([uid]));
}

interface RowProps extends Pick<TableProps, 'columns' | 'selection' | 'view'> {
  readonly object: KubernetesObject;
  readonly index: number;
  readonly isOpen: boolean;
  /** The list is scrolling fast. Buttons cannot be clicked then, and are most of a row's rendering cost. */
  readonly isHurried: boolean;
}

/** A class component, because only that can skip a render when the list scrolls around it. */
class ObjectRow extends Component<RowProps> {
  #isWhole = false;
  /** The version of the object that could not be rendered. */
  #failed: KubernetesObject | undefined;

  override componentDidCatch(error: unknown): void {
    reportError(error);
    this.#failed = this.props.object;
    this.forceUpdate();
  }

  override shouldComponentUpdate(next: RowProps): boolean {
    const hasChanged = (['object', 'index', 'isOpen', 'columns'] as const).some(
      (key) => next[key] !== this.props[key],
    );
    return hasChanged || (!next.isHurried && !this.#isWhole);
  }

  override render() {
    const { columns, index, object } = this.props;
    if (this.#failed === object)
      return (
        <tr class="group" aria-rowindex={index + 2}>
          <th colSpan={columns.length + 2} scope="row">
            {keyOf(object)} cannot be shown
          </th>
        </tr>
      );
    this.#isWhole ||= !this.props.isHurried;
    return <RowCells {...this.props} isHurried={!this.#isWhole} />;
  }
}

function RowCells({ view, columns, selection, object, index, isOpen, isHurried }: RowProps) {
  const isSelected = selection.value.has(object.metadata.uid);
  const lookInside = (): void => setQuery({ open: isOpen ? '' : keyOf(object) });
  return (
    <tr
      class={`${isOpen || isSelected ? 'marked' : ''} ${statusSummaryOf(object).reason ? 'explained' : ''}`}

      aria-rowindex={index + 2}
      onClick={({ target }) => {
        const isPlain = target instanceof Element && target.closest('a, button, input') === null;
        if (isPlain && getSelection()?.isCollapsed !== false) lookInside();
      }}
    >
      <td class="pick">
        {!isHurried && (
          <input
            type="checkbox"
            aria-label={`Select ${object.metadata.name}`}
            checked={isSelected}
            onChange={() => toggle(selection, object)}
          />
        )}
      </td>
      {columns.map((column) => (
        <td
          key={column.key}
          class={column.isNumber === true ? 'number' : column.key === 'namespace' ? 'namespace' : ''}
        >
          {column.draw === undefined ? column.text(object) : column.draw(object)}
        </td>
      ))}
      <td class="row-actions">
        {!isHurried && (
          <Actions
            view={view}
            objects={[object]}
            isCompact
            more={[{ label: 'Show details', icon: PanelRight, key: 'o', run: lookInside }]}
          />
        )}
      </td>
    </tr>
  );
}

/** j and k move the focus from row to row. Other keys act on the selection, or else on the row with the focus. */
function useRowKeys(
  { view, rows, selection, selected }: Pick<TableProps, 'rows' | 'selected' | 'selection' | 'view'>,
  scroller: { readonly current: HTMLElement | null },
): void {
  useKeys((key) => {
    const focused = document.activeElement?.closest('.objects tbody tr');
    const index = focused ? Number(focused.ariaRowIndex) - 2 : -1;
    const step = { j: 1, k: -1, ...(focused && { ArrowDown: 1, ArrowUp: -1 }) }[key];
    if (step !== undefined) {
      const next = rows[index + step] instanceof Heading ? index + 2 * step : index + step;
      const tr = scroller.current?.querySelector(
        focused ? `[aria-rowindex="${next + 2}"]` : 'tbody tr:has(a)',
      );
      return () => (tr?.querySelector('a') ?? tr?.querySelector('input'))?.focus();
    }
    const row = rows[index] ?? (rows.length === 1 ? rows[0] : undefined);
    const object = row instanceof Heading ? undefined : row;
    if (object !== undefined && key === 'x') return () => toggle(selection, object);
    if (object !== undefined && key === 'o') return () => setQuery({ open: keyOf(object) });
    return findKeyAction(view, selected.length > 0 || object === undefined ? selected : [object], key);
  });
}
