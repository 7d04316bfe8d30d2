import { chooseProxy, type HttpProxy, type ProxySettings } from './choose-proxy.ts';

// The proxy settings are process-wide, like the environment variables that they override. This is a set because a member that
// is restarted overlaps its predecessor.
const sources = new Set<() => ProxySettings>();

/** Makes all outbound requests of this process follow `read`, which is called for each request, until disposed. */
export function useProxySettings(read: () => ProxySettings): Disposable {
  sources.add(read);
  return { [Symbol.dispose]: () => void sources.delete(read) };
}

/** Returns the proxy for `url` under the current settings, or undefined for a direct connection. */
export function findProxy(url: URL): HttpProxy | undefined {
  // oxlint-disable-next-line muster/no-environment -- by convention, the proxy variables apply to a whole process
  return chooseProxy(url, [...sources].at(-1)?.() ?? {}, process.env);
}
