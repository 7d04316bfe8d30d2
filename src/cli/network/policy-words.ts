import { isIP } from 'node:net';
import type { NetworkForwardPort, NetworkForwardTarget } from '../../api/generated/network-forward.ts';
import { parseRange, parseSelector } from '../../lxd/acl-rule.ts';
import { UsageError } from '../../base/usage-error.ts';

/** Parses `443`, `443:8443` or `8000-8010`, each with an optional `/udp`. */
export function parseForwardPort(word: string): NetworkForwardPort {
  const [, range, target, protocol] = /^(\d+(?:-\d+)?)(?::(\d+))?(?:\/(tcp|udp))?$/.exec(word) ?? [];
  if (range === undefined)
    throw new UsageError(`"${word}" is not a port: write 443, 443:8443, 8000-8010 or 53/udp`);
  return {
    ...parseRange(range),
    ...(target === undefined ? {} : { targetPort: Number(target) }),
    ...(protocol === 'udp' ? { protocol: 'UDP' } : {}),
  };
}

export function parseTarget(word: string): NetworkForwardTarget {
  if (isIP(word) !== 0) return { address: word };
  return word.includes('=') ? { instanceSelector: parseSelector(word) } : { instance: word };
}
