import { MapFieldReader } from '../../documents/fields.ts';
import { publishFlagSyntax, parsePublishFlag } from '../instance/shared/docker-flags.ts';
import { listItems, listUnhandledKeys, quote, readText, type Setting } from './setting.ts';

interface Port {
  readonly address: string;
  readonly published: string;
  readonly target: string;
  readonly protocol: string;
}

const maxRangePorts = 256;

export function readPorts(setting: Setting): void {
  for (const item of listItems(setting)) {
    const port =
      item.node.kind === 'mapping'
        ? readLongPort(new MapFieldReader(item.node, item.path), setting)
        : readShortPort(readText(item));
    publish(port, setting);
  }
}

function readShortPort(text: string): Port {
  const [ports = '', ...protocol] = text.split('/');
  const parts = ports.split(':');
  const target = parts.pop() ?? '';
  const published = parts.pop() ?? '';
  return { address: parts.join(':'), published, target, protocol: protocol.join('/') };
}

function readLongPort(port: MapFieldReader, { note }: Setting): Port {
  // A port's `mode` is ignored: without Docker Swarm, both `host` and `ingress` publish the port on the host.
  for (const key of listUnhandledKeys(port, ['host_ip', 'mode', 'protocol', 'published', 'target']))
    note(`${key} is not supported; the port is published without it`);
  const [address = '', published = '', protocol = ''] = ['host_ip', 'published', 'protocol'].map((key) =>
    port.text(key),
  );
  return { address, published, target: port.requireText('target'), protocol };
}

function publish({ address, published, target, protocol }: Port, { spec, note }: Setting): void {
  if (published === '' || published === '0') {
    note(
      `${/^\d+$/.test(target) ? target : quote(target)} is ignored: Muster does not choose a host port; write ${publishFlagSyntax}`,
    );
    return;
  }
  const host = /^[^[].*:/.test(address) ? `[${address}]` : address;
  const text = `${host && `${host.toLowerCase()}:`}${published}:${target}${protocol && `/${protocol.toLowerCase()}`}`;
  const device = parsePublishFlag(text);
  const count = countPorts(published);
  if (device === undefined) note(`${quote(text)} is ignored; write ${publishFlagSyntax}`);
  else if (count < 1 || count > maxRangePorts || ![1, count].includes(countPorts(target)))
    note(`${quote(text)} is ignored; both ranges must have the same length, of up to ${maxRangePorts} ports`);
  else {
    (spec.devices ??= {})[device[0]] = device[1];
    if (count > countPorts(target)) note(`${quote(text)} publishes every port of the range, not only one`);
  }
}

function countPorts(range: string): number {
  const [first = 0, last = first] = range.split('-').map(Number);
  return last - first + 1;
}
