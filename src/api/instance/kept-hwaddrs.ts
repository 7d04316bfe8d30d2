import type { ObjectMeta } from '../meta.ts';

/**
 * The default MAC addresses of an instance that replaces one with another UID, as a JSON object with an address for
 * each NIC's name.
 */
export const hwaddrsAnnotation = 'muster.dev/hwaddrs';

const defaultHwaddr = /^00:16:3e(?::[0-9a-f]{2}){3}$/;

/** Returns undefined if the annotation is malformed, which admission refuses. */
export function readKeptHwaddrs(
  metadata: Pick<ObjectMeta, 'annotations'> | undefined,
): ReadonlyMap<string, string> | undefined {
  const text = metadata?.annotations?.[hwaddrsAnnotation];
  if (text === undefined) return new Map();
  if (!text.startsWith('{')) return undefined;
  try {
    const entries = Object.entries(JSON.parse(text) as Record<string, string>); // the values are checked next
    const isValid = entries.every(([, one]) => typeof one === 'string' && defaultHwaddr.test(one));
    return isValid ? new Map(entries) : undefined;
  } catch {
    return undefined;
  }
}
