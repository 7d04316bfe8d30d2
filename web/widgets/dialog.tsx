import { signal } from '@preact/signals';
import type { ComponentChildren, VNode } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';

const shown = signal<VNode | undefined>(undefined);

export function showDialog(dialog: VNode): void {
  shown.value = dialog;
}

export function closeDialog(): void {
  // Close now, not at the next render: the browser restores the focus, and the code that follows may then move it.
  document.querySelector('dialog')?.close();
  shown.value = undefined;
}

export function DialogLayer() {
  return shown.value ?? null;
}

interface DialogProps {
  readonly title: string;
  readonly look?: 'palette';
  readonly children: ComponentChildren;
}

/** The browser's native dialog, which traps the focus and handles Escape. */
export function Dialog({ title, look, children }: DialogProps) {
  const dialog = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    if (dialog.current?.open !== false) return;
    dialog.current.showModal();
    dialog.current.querySelector<HTMLElement>('input, select, textarea, [type=submit]')?.focus();
  });
  return (
    <dialog
      ref={dialog}
      class={look}
      aria-label={title}
      onCancel={closeDialog}
      onMouseDown={(event) => look === 'palette' && event.target === dialog.current && closeDialog()}
    >
      {look === undefined && <h2>{title}</h2>}
      {children}
    </dialog>
  );
}
