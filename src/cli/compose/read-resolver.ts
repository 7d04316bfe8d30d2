import { isIP } from 'node:net';
import { setByPath } from '../../lxd/key-tables.ts';
import { listTexts, quote, type Setting } from './setting.ts';

const dnsName = /^\w[\w.-]{0,252}$/;

export function readExtraHosts(setting: Setting): void {
  const hosts = listHosts(setting).flatMap(([name, given]) => {
    const address = given === 'host-gateway' ? 'gateway' : given.replace(/^\[(.*)\]$/, '$1');
    if (dnsName.test(name) && (given === 'host-gateway' || isAddress(address))) return { name, address };
    setting.note(`${quote(name)} is ignored; write NAME=ADDRESS or NAME=host-gateway`);
    return [];
  });
  setList(setting, 'extraHosts', hosts, 100);
}

function listHosts(setting: Setting): readonly (readonly [name: string, address: string])[] {
  const { node, path } = setting;
  if (node.kind === 'mapping')
    return [...node.entries].flatMap(([name, { value }]) =>
      listTexts({ node: value, path }).map((address) => [name, address] as const),
    );
  return listTexts(setting).flatMap((text) => {
    const [name = '', addresses = ''] = text.split(text.includes('=') ? /=(.*)/s : /:(.*)/s);
    return addresses.split(',').map((address) => [name, address] as const);
  });
}

/**
 * Docker resolves the services itself, and forwards other queries to these servers. In Muster they replace the network's
 * server.
 */
export function readNameServers(setting: Setting): void {
  const servers = listValid(setting, isAddress);
  if (servers.length > 0 && setting.project.fields.map('services').names().length > 1)
    setting.note("is ignored: only the network's name server resolves the other services");
  else setList(setting, 'nameServers', servers, 3);
}

export function readSearchDomains(setting: Setting): void {
  setList(
    setting,
    'searchDomains',
    listValid(setting, (text) => dnsName.test(text)),
    16,
  );
}

function isAddress(text: string): boolean {
  return isIP(text) !== 0 && !text.includes('%');
}

function listValid(setting: Setting, isValid: (text: string) => boolean): readonly string[] {
  const given = listTexts(setting).filter((text) => text !== '');
  for (const text of given) if (!isValid(text)) setting.note(`${quote(text)} is not valid`);
  return given.filter(isValid);
}

function setList({ note, spec }: Setting, field: string, items: readonly unknown[], max: number): void {
  if (items.length > max) note(`entries after the first ${max} are ignored`);
  if (items.length > 0) setByPath(spec, ['application', field], items.slice(0, max));
}
