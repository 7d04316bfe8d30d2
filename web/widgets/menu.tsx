import { signal } from '@preact/signals';
import { Check, type IconNode } from 'lucide';
import { useLayoutEffect, useRef } from 'preact/hooks';

import { Icon } from './icon.tsx';
import { attempt, report } from './toasts.tsx';

export interface MenuItem {
  readonly label: string;
  readonly icon?: IconNode | undefined;
  readonly key?: string | undefined;
  readonly whyNot?: string | undefined;
  readonly isDanger?: boolean | undefined;
  /** Such an item leaves the menu open. */
  readonly isChecked?: boolean;
  readonly run: () => unknown;
}

interface OpenMenu {
  readonly anchor: HTMLElement;
  readonly listItems: () => readonly MenuItem[];
}

const open = signal<OpenMenu | undefined>(undefined);

export function openMenu(anchor: HTMLElement, listItems: () => readonly MenuItem[]): void {
  open.value = { anchor, listItems };
}

export function MenuLayer() {
  return open.value === undefined ? null : <Menu {...open.value} />;
}

/** Returns the index that an arrow key, Home or End moves to, wrapping around at the ends. */
export function stepBy(key: string, index: number, length: number): number | undefined {
  const steps: Record<string, number> = { ArrowDown: index + 1, ArrowUp: index - 1, Home: 0, End: -1 };
  return Object.hasOwn(steps, key) ? ((steps[key] ?? 0) + length) % length : undefined;
}

function place(menu: HTMLElement, anchor: HTMLElement): void {
  const at = anchor.getBoundingClientRect();
  const { width, height } = menu.getBoundingClientRect();
  const top = at.bottom + height + 8 > innerHeight ? at.top - height - 4 : at.bottom + 4;
  menu.style.top = `${Math.max(8, top)}px`;
  menu.style.left = `${Math.max(8, at.right - width)}px`;
}

function Menu({ anchor, listItems }: OpenMenu) {
  const menu = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    if (menu.current === null) return;
    menu.current.showPopover();
    place(menu.current, anchor);
    menu.current.querySelector('button')?.focus();
  }, [anchor, listItems]);
  const close = (): void => {
    open.value = undefined;
    anchor.focus();
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    const buttons = [...(menu.current?.querySelectorAll('button') ?? [])];
    const next = stepBy(
      event.key,
      buttons.findIndex((one) => one === event.target),
      buttons.length,
    );
    if (next !== undefined) buttons[next]?.focus();
    else if (event.key === 'Escape' || event.key === 'Tab') close();
    else return;
    event.preventDefault();
  };
  const choose = ({ whyNot, isChecked, run }: MenuItem): void => {
    if (isChecked === undefined) close();
    if (whyNot === undefined) attempt(run);
    else report({ text: whyNot });
  };
  return (
    <div
      ref={menu}
      class="menu"
      role="menu"
      popover="auto"
      onKeyDown={onKeyDown}
      onToggle={() => menu.current?.matches(':popover-open') === false && (open.value = undefined)}
    >
      {listItems().map((item) => (
        <button
          key={item.label}
          role={item.isChecked === undefined ? 'menuitem' : 'menuitemcheckbox'}
          class={item.isDanger === true ? 'danger' : ''}
          aria-checked={item.isChecked}
          aria-disabled={item.whyNot !== undefined}
          aria-keyshortcuts={item.key}
          title={item.whyNot}
          onClick={() => choose(item)}
        >
          <Icon of={item.isChecked === true ? Check : (item.icon ?? [])} />
          <span>{item.label}</span>
          {item.key !== undefined && <kbd aria-hidden="true">{item.key}</kbd>}
        </button>
      ))}
    </div>
  );
}
