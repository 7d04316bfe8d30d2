import type { Image } from '../generated/image.ts';

export interface RemoteImageRef {
  readonly remote: string;
  readonly alias: string;
  /** Selects the image's VM variant. */
  readonly vm?: boolean | undefined;
}

/** Parses LXD's `images:debian/13`. `ubuntu:` alone means the alias `default`. Returns undefined for the name of an Image. */
export function parseRemoteImageRef(word: string): RemoteImageRef | undefined {
  const colon = word.indexOf(':');
  return colon < 0 ? undefined : { remote: word.slice(0, colon), alias: word.slice(colon + 1) || 'default' };
}

/** Returns the image type that `--vm` selects. */
export function imageTypeForVmFlag({ vm }: Pick<RemoteImageRef, 'vm'>): Pick<Image['spec'], 'type'> {
  return vm === true ? { type: 'virtual-machine' } : {};
}

/** Returns the name of the Image that `muster launch images:debian/13` creates and later reuses. */
export function nameRemoteImage({ remote, alias, vm }: RemoteImageRef): string {
  const text = `${remote}-${alias}${vm === true ? '-vm' : ''}`.toLowerCase().replaceAll(/[^a-z0-9]+/g, '-');
  return text.replaceAll(/^-|-$/g, '');
}
