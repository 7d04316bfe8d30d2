import { signal } from '@preact/signals';
import { X } from 'lucide';

import { describeError } from '../api/request.ts';
import { capitalize } from '../model/words.ts';
import { Icon } from './icon.tsx';

interface Toast {
  readonly text: string;
  readonly isError?: boolean;
  /** The toast stays until it is dismissed, as an error does. */
  readonly stays?: boolean;
  readonly undo?: (() => Promise<void>) | undefined;
}

const toasts = signal<readonly Toast[]>([]);
const maxCount = 3;
const shownMs = 8_000;
const undoableMs = 30_000;

/** Ends an action whose confirmation the user has cancelled. It is not shown as an error. */
export class Declined extends Error {}

export function report(toast: Toast): void {
  toasts.value = [...toasts.peek().filter(({ text }) => text !== toast.text), toast].slice(-maxCount);
  if (!(toast.stays ?? toast.isError))
    setTimeout(() => dismiss(toast), toast.undo === undefined ? shownMs : undoableMs);
}

/** Runs a user's action, and shows a toast if it fails. */
export function attempt(work: () => unknown): void {
  new Promise((resolve) => resolve(work())).catch((error: unknown) => {
    if (!(error instanceof Declined)) report({ text: capitalize(describeError(error)), isError: true });
  });
}

/** Removes the notice that offers this undo. */
export function withdrawUndo(undo: Toast['undo']): void {
  toasts.value = toasts.peek().filter((one) => one.undo !== undo);
}

function dismiss(toast: Toast): void {
  toasts.value = toasts.peek().filter((one) => one !== toast);
}

export function Toasts() {
  return (
    <div class="toasts" role="status" aria-label="Messages">
      {toasts.value.map((toast) => (
        <div key={toast.text} class={toast.isError === true ? 'toast bad' : 'toast'}>
          <span class="toast-text">{toast.text}</span>
          {toast.undo !== undefined && (
            <button
              class="button"
              onClick={() => {
                dismiss(toast);
                attempt(() => toast.undo?.());
              }}
            >
              Undo
            </button>
          )}
          <button class="button quiet square" aria-label="Dismiss" onClick={() => dismiss(toast)}>
            <Icon of={X} />
          </button>
        </div>
      ))}
    </div>
  );
}
