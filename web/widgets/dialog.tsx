import { signal } from '@preact/signals';
import type { ComponentChildren, VNode } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';

const shown = signal<VNode | undefined>(undefined);

export function showDialog(dialog: VNode): void {
  shown.value = dialog;
}

export function closeDialog(): void {
  // At once, and not with the next drawing: the browser gives the focus back, and what follows may take it.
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

/** The browser's own, which keeps the focus within and knows Escape. */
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
