import { signal } from '@preact/signals';
import { h, type ComponentType } from 'preact';
import { webPaths } from '../../src/api/access/web-session.ts';

const reloadedKey = 'reloaded for a part';

/** A component that loads on its first render. After an upgrade its file is gone, so the page then reloads once. */
export function lazy<Props extends object>(load: () => Promise<ComponentType<Props>>): ComponentType<Props> {
  const state = signal<ComponentType<Props> | 'failed' | undefined>(undefined);
  let isLoading = false;
  const begin = async (): Promise<void> => {
    isLoading = true;
    try {
      state.value = await load();
    } catch {
      state.value = 'failed';
      const isServed = await fetch(webPaths.session, { signal: AbortSignal.timeout(5_000) }).then(
        ({ ok }) => ok,
        () => false,
      );
      if (!isServed || Date.now() - Number(sessionStorage.getItem(reloadedKey)) < 60_000) return;
      sessionStorage.setItem(reloadedKey, `${Date.now()}`);
      location.reload();
    }
  };
  return (props) => {
    if (!isLoading) void begin();
    if (state.value === undefined) return <Loading />;
    if (state.value !== 'failed') return h(state.value, props);
    return <p class="notice bad">Failed to load this part of the page. Reload when a member is reachable.</p>;
  };
}

export function Loading() {
  return (
    <p class="loading" aria-busy="true">
      Loading…
    </p>
  );
}
