import { olderCloudInitKeys } from '../../../../api/instance/config-keys.ts';
import type { GuestData } from '../../driver.ts';

export interface GuestView {
  /** The data that the guest socket serves. Undefined once the socket has been turned off in the instance's spec. */
  readonly data: GuestData | undefined;
  /** The cloud-init seed of this run, by file name. */
  readonly seed: Readonly<Record<string, string>>;
}

export interface GuestApiResponse {
  readonly status: number;
  readonly type: string;
  readonly body: string;
}

const configPrefix = '/1.0/config/';
const seedKeys = Object.values(olderCloudInitKeys).map((key) => key.slice('user.'.length));

/** The read-only part of LXD's guest API, which has no envelope. */
export function handleGuestApiRequest(
  method: string,
  url: string,
  { data, seed }: GuestView,
): GuestApiResponse {
  if (data === undefined) return text('not authorized\n', 403);
  if (method !== 'GET') return text('the guest API is read-only\n', 405);
  const path = decodePath(url);
  // The seed takes precedence, so that cloud-init sees the same instance through either of its data sources.
  const fromSeed = Object.entries(seed).filter(([file]) => seedKeys.includes(file));
  const config = new Map([
    ...Object.entries(data.config),
    ...fromSeed.map(([file, content]) => [`cloud-init.${file}`, content] as const),
  ]);
  switch (path) {
    case '/':
      return json(['/1.0']);
    case '/1.0':
      return json({ api_version: '1.0', instance_type: 'container', state: 'Started' });
    case '/1.0/meta-data':
      return text(seed['meta-data'] ?? '');
    case '/1.0/config':
      return json([...config.keys()].toSorted().map((key) => configPrefix + key));
    case '/1.0/devices':
      return json(data.devices);
  }
  if (!path.startsWith(configPrefix)) return text('not found\n', 404);
  const key = path.slice(configPrefix.length);
  if (!/^(?:user|cloud-init)\./.test(key)) return text('not authorized\n', 403);
  const value = config.get(key);
  return value === undefined ? text('not found\n', 404) : text(value);
}

function decodePath(url: string): string {
  const [path = ''] = url.split('?');
  try {
    return decodeURIComponent(path);
  } catch {
    return path;
  }
}

function text(body: string, status = 200): GuestApiResponse {
  return { status, type: 'text/plain; charset=utf-8', body };
}

function json(value: unknown): GuestApiResponse {
  return { status: 200, type: 'application/json', body: `${JSON.stringify(value)}\n` };
}
