import type { Clock } from '../../base/clock.ts';
import { HostError } from '../exec/host-error.ts';
import type { ImageSource } from './import-image.ts';

/** Passes clients' image uploads directly to the importer. */
export interface Uploads {
  /** Resolves when the upload is imported, or rejects with the import's error. */
  offer(key: string, source: ImageSource): Promise<void>;
  /** Returns and removes the image's pending upload. */
  readonly take: (key: string) => ImageSource | undefined;
  readonly has: (key: string) => boolean;
  /** Restarts the timeout of the image's pending upload, if any, because the importer will take it. */
  readonly keep: (key: string) => void;
  /** Calls back with an image's key when an upload for it is offered. */
  subscribe(offered: (key: string) => void): void;
}

const timeoutMs = 30_000;

export function createUploads(clock: Clock): Uploads {
  const offers = new Map<string, { readonly source: ImageSource; readonly keep: () => void }>();
  const listeners: ((key: string) => void)[] = [];
  return {
    async offer(key, source) {
      const { promise, resolve, reject } = Promise.withResolvers<undefined>();
      const settle = (error?: unknown): void => {
        if (error === undefined) resolve(undefined);
        else reject(error);
      };
      if (offers.has(key)) throw new HostError('InUse', `importing ${key}: another upload is in progress`);
      let cancel: (() => void) | undefined;
      const expire = (): void => {
        // Do nothing if the importer has taken this upload: any upload now pending for the key belongs to another client.
        if (offers.get(key) !== offered) return;
        offers.delete(key);
        settle(new HostError('Busy', `importing ${key}: this member is not expecting an upload`));
      };
      const keep = (): void => {
        cancel?.();
        cancel = clock.after(timeoutMs, expire);
      };
      const offered = { source: { ...source, settle }, keep };
      offers.set(key, offered);
      keep();
      for (const report of listeners) report(key);
      await promise.finally(() => cancel?.());
    },
    take(key) {
      const source = offers.get(key)?.source;
      offers.delete(key);
      return source;
    },
    has: (key) => offers.has(key),
    keep: (key) => offers.get(key)?.keep(),
    subscribe: (offered) => void listeners.push(offered),
  };
}
