import type { MapFieldReader } from '../../documents/fields.ts';
import { toName } from '../instance/shared/docker-flags.ts';
import { quote } from './setting.ts';
import type { Scope } from './substitute.ts';

export const maxAliases = 16;

export function nameInstance(service: string): string {
  return toName(
    toName(service)
      .replace(/^(?![a-z])/, 's-')
      .slice(0, 63),
  );
}

/** Returns the aliases that `links` such as `db:database` give to each service. */
export function listLinkAliases(
  services: MapFieldReader,
  note: Scope['note'],
): ReadonlyMap<string, readonly string[]> {
  const links = services.names().flatMap((name) => services.map(name).textList('links'));
  const pairs = [...new Set(links)].map((link) => link.split(':'));
  for (const [alias, targets] of Map.groupBy(pairs, ([service = '', name = service]) => name))
    if (new Set(targets.map(([service]) => service)).size > 1)
      note(
        'services',
        `${quote(alias)} in links names several services, and resolves to all of them for every service; give each its own alias`,
      );
  const byService = Map.groupBy(pairs, ([service = '']) => service);
  return new Map([...byService].map(([service, own]) => [service, own.flatMap(([, alias]) => alias ?? [])]));
}

/** Returns the names by which other services reach this one in Docker, besides the name of its instance. */
export function readDnsAliases(
  name: string,
  service: MapFieldReader,
  linked: readonly string[],
  note: Scope['note'],
): string[] {
  const given = [
    name,
    ...['container_name', 'hostname'].map((key) => service.text(key) ?? ''),
    ...linked,
    ...listNetworkAliases(service),
  ];
  const aliases: string[] = [];
  for (const alias of new Set(given.map((one) => one.toLowerCase()))) {
    if (alias === '' || alias === nameInstance(name)) continue;
    const isValid = alias.length <= 63 && /^\w[\w-]*(\.\w[\w-]*)*$/.test(alias);
    if (isValid && aliases.length < maxAliases) aliases.push(alias);
    else
      note(
        service.path,
        `${quote(alias)} will not resolve: an instance has up to ${maxAliases} aliases, each a DNS name of up to 63 characters`,
      );
  }
  return aliases;
}

function listNetworkAliases(service: MapFieldReader): readonly string[] {
  if (service.node('networks')?.kind !== 'mapping') return [];
  const networks = service.map('networks');
  return networks.names().flatMap((network) => networks.map(network).textList('aliases'));
}
