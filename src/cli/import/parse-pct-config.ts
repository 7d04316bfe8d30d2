import { unescape } from 'node:querystring';
import { toKernelArchitecture } from '../../api/image/architecture.ts';
import type { LxdInstance, LxdConfigMap } from '../../lxd/lxd-objects.ts';

type Fields = ReadonlyMap<string, string>;

/** Keys that have no meaning outside Proxmox, or that match Muster's fixed behavior. */
const needless = /^(ostype|onboot|parent|lock|digest|console|tty|cmode)$/;

/** Translates a Proxmox container's configuration to LXD's terms. `left` lists the settings without an equivalent. */
export function parsePctConfig(
  text: string,
  name: string,
): { instance: LxdInstance; left: readonly string[] } {
  // Drop the `[NAME]` sections: they describe snapshots, which a dump does not contain.
  const [own = ''] = text.split(/^\[/m, 1);
  const lines = own.split('\n').filter((line) => line.trim() !== '');
  const pairs = lines.filter((line) => !line.startsWith('#')).map((line) => splitAt(line, /[:=]/));
  const said = new Map(pairs);
  const left: string[] = [];
  const config: Record<string, string> =
    said.get('unprivileged') === '1' ? {} : { 'security.privileged': 'true' };
  const nics: Record<string, LxdConfigMap> = {};
  for (const [key, value] of said) {
    if (/^net\d+$/.test(key)) {
      const fields = splitFields(value);
      nics[fields.get('name') ?? key] = describeNic(fields);
      left.push(...[...fields].filter(isLeftOfNic).map((field) => `${key}: ${field.join('=')}`));
    } else if (key === 'features') {
      const { true: nesting, false: others = [] } = Object.groupBy(
        value.split(','),
        (one) => `${one === 'nesting=1'}`,
      );
      if (nesting !== undefined) config['security.nesting'] = 'true';
      left.push(...others.filter((one) => !one.endsWith('=0')).map((one) => `features: ${one}`));
    } else {
      const settings = describeSetting(key, value);
      if (settings === undefined) left.push(describeLeft(key, value));
      Object.assign(config, settings);
    }
  }
  const notes = lines.filter((line) => line.startsWith('#')).map((line) => unescape(line.slice(1)));
  const instance = {
    name: said.get('hostname')?.split('.')[0] ?? name,
    description: notes.join('\n'),
    architecture: toKernelArchitecture(said.get('arch') ?? 'amd64'),
    profiles: ['default'],
    config,
    // Treated as if from a profile, so that a NIC whose bridge does not exist here follows the local profiles.
    expanded_devices: nics,
  };
  return { instance, left };
}

function describeSetting(key: string, value: string): LxdConfigMap | undefined {
  if (key === 'cores') return { 'limits.cpu': value };
  if (key === 'memory') return { 'limits.memory': `${value}MiB` };
  if (key === 'swap') return { 'limits.memory.swap': value === '0' ? 'false' : `${value}MiB` };
  if (key === 'protection') return value === '1' ? { 'security.protection.delete': 'true' } : {};
  return ['arch', 'hostname', 'unprivileged'].includes(key) || needless.test(key) ? {} : undefined;
}

function describeLeft(key: string, value: string): string {
  if (key === 'rootfs') return `rootfs: size=${splitFields(value).get('size') ?? ''}`;
  if (!/^mp\d+$/.test(key)) return key;
  const fields = splitFields(value);
  const fate = fields.get('backup') === '1' ? 'are on the root disk now' : 'are not in the dump';
  return `${key} (the files of ${fields.get('mp') ?? 'it'} ${fate})`;
}

function describeNic(fields: Fields): LxdConfigMap {
  const { bridge = 'none', name = '', hwaddr = '', mtu = '' } = Object.fromEntries(fields);
  return { type: 'nic', network: bridge, name, hwaddr, mtu };
}

function isLeftOfNic([key, value]: readonly [string, string]): boolean {
  const isKept = ['bridge', 'hwaddr', 'mtu', 'name', 'type'].includes(key);
  return !isKept && !['0', 'auto', 'dhcp', 'manual'].includes(value);
}

function splitFields(value: string): Fields {
  return new Map(value.split(',').map((field) => splitAt(field, /=/)));
}

function splitAt(text: string, mark: RegExp): readonly [string, string] {
  const at = text.search(mark);
  return at < 0 ? [text.trim(), ''] : [text.slice(0, at).trim(), text.slice(at + 1).trim()];
}
