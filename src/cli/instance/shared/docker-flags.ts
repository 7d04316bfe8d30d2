import { hash } from 'node:crypto';
import type { InstanceDevice } from '../../../api/generated/instance.ts';
import { anyAddress, namePublishedPort } from '../../../api/instance/published-port.ts';

export type NamedDevice = readonly [name: string, InstanceDevice];

export const publishFlagSyntax = '[ADDRESS:]PORT:PORT[/udp], such as 8080:80, with ports up to 65535';
export const volumeFlagSyntax = 'VOLUME:/PATH[:ro] or /DIRECTORY:/PATH[:ro], such as data:/data';

/** Parses a port in Docker's publish syntax. Returns undefined if it does not match `publishFlagSyntax`. */
export function parsePublishFlag(text: string): NamedDevice | undefined {
  const [, address = anyAddress, outside, inside = '', protocol = 'tcp'] =
    /^(?:([\d.]+|\[[\da-f:]+\]):)?(\d+(?:-\d+)?):(\d+(?:-\d+)?)(?:\/(tcp|udp))?$/.exec(text) ?? [];
  if (outside === undefined) return undefined;
  if (`${outside}-${inside}`.split('-').some((port) => Number(port) < 1 || Number(port) > 65_535))
    return undefined;
  const proxy = {
    listen: `${protocol}:${address}:${outside}`,
    connect: `${protocol}:${anyAddress}:${inside}`,
  };
  return [namePublishedPort(proxy.listen), { type: 'proxy', proxy }];
}

/** Parses a volume or directory in Docker's mount syntax. Returns undefined if it does not match `volumeFlagSyntax`. */
export function readMount(text: string): NamedDevice | undefined {
  const [, source, path = '', access] =
    /^(\/[^:]*|\w[\w.-]*):(\/[^:]*[^:/])\/?(?::(ro|rw))?$/.exec(text) ?? [];
  if (source === undefined) return undefined;
  const from = source.startsWith('/') ? { source } : { volume: toName(source) };
  const disk = { ...from, path, ...(access === 'ro' && { readOnly: true }) };
  return [nameMount(path), { type: 'disk', disk }];
}

/** Returns a distinct device name for each path. If two shared a name, one would not be mounted. */
export function nameMount(path: string): string {
  const isReadable = /^(?:\/[a-z0-9]+)+$/.test(path) && path.length <= 60;
  return toName(
    isReadable ? `at${path}` : `at-${toName(path).slice(-53)}-${hash('sha256', path).slice(0, 6)}`,
  );
}

/** Converts text to the closest valid name for an object or a device. */
export function toName(text: string): string {
  return text
    .toLowerCase()
    .replaceAll(/[^a-z0-9]+/g, '-')
    .replaceAll(/^-|-$/g, '');
}
