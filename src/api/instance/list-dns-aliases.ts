import { toHostname } from '../formats/lxd-name.ts';
import type { Instance } from '../generated/instance.ts';

/** Returns the instance's other names in DNS, or undefined if it has none. */
export function listDnsAliases({
  metadata: { name },
  spec,
}: Pick<Instance, 'metadata' | 'spec'>): string[] | undefined {
  const hostname = toHostname(name).toLowerCase();
  return hostname === name ? spec.dnsAliases : [...new Set([...(spec.dnsAliases ?? []), hostname])];
}
