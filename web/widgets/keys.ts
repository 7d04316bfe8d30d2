import { effect, signal } from '@preact/signals';
import { useLayoutEffect, useRef } from 'preact/hooks';

import { attempt } from './toasts.tsx';

/** Speech input triggers single-letter shortcuts by mistake, so they can be switched off. */
export const usesKeys = signal(localStorage.getItem('keys') !== 'off');
effect(() => localStorage.setItem('keys', usesKeys.value ? 'on' : 'off'));

/** Adds shortcuts that work outside input controls. `find` returns a key's action, if it has one. */
export function useKeys(find: (key: string) => (() => unknown) | undefined): void {
  const latest = useRef(find);
  latest.current = find;
  useLayoutEffect(() => {
    const listen = (event: KeyboardEvent): void => {
      const isTyped = event.target instanceof Element && event.target.closest(takers) !== null;
      if (isTyped || event.ctrlKey || event.metaKey || event.altKey || event.defaultPrevented) return;
      const run = event.key.length > 1 || usesKeys.peek() ? latest.current(event.key) : undefined;
      if (run === undefined) return;
      event.preventDefault();
      attempt(run);
    };
    addEventListener('keydown', listen);
    return () => removeEventListener('keydown', listen);
  }, []);
}

const takers = 'input:not([type=checkbox]), textarea, select, [contenteditable], dialog, [role=menu], .dock';
