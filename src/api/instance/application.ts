import { isJsonObject } from '../../base/json-object.ts';
import type { InstanceApplication } from '../generated/instance.ts';

/** The program of a container without an init. The Instance can override the image's settings. */
export interface Application extends InstanceApplication {
  readonly environment?: Readonly<Record<string, string>>;
}

/**
 * A file in the root of a disk, with the `config` section of the OCI image that the disk was created from. Being on the
 * disk, it follows every snapshot, copy and move, and still matches the disk after the image's tag has moved.
 */
export const applicationFile = '.muster-application';
export const maxApplicationBytes = 128 * 1024;

/** The Secret with which a namespace's images are pulled. Members may not read a tenant's other Secrets. */
export const registrySecret = 'registry-credentials';

/** Throws a readable error if `config` does not follow the OCI image specification. */
export function parseOciImageConfig(config: unknown): Application {
  if (!isJsonObject(config)) throw new Error('it is not a mapping');
  const [user, group] = readText(config, 'User')?.split(':') ?? [];
  const variables = (readWords(config, 'Env') ?? []).flatMap((entry) => {
    const at = entry.indexOf('=');
    return at < 1 ? [] : [[entry.slice(0, at), entry.slice(at + 1)] as const];
  });
  return {
    command: readWords(config, 'Entrypoint'),
    args: readWords(config, 'Cmd'),
    workingDir: readText(config, 'WorkingDir'),
    user: user === '' ? undefined : user,
    group: group === '' ? undefined : group,
    stopSignal: readText(config, 'StopSignal'),
    environment: Object.fromEntries(variables),
  };
}

function readText(config: Readonly<Record<string, unknown>>, key: string): string | undefined {
  const value = config[key] ?? '';
  if (!isText(value)) throw new Error(`its ${key} is not a string`);
  return value === '' ? undefined : value;
}

function readWords(config: Readonly<Record<string, unknown>>, key: string): string[] | undefined {
  const value = config[key] ?? undefined;
  if (value === undefined || (Array.isArray(value) && value.every(isText))) return value;
  throw new Error(`its ${key} is not a list of strings`);
}

function isText(value: unknown): value is string {
  return typeof value === 'string' && !value.includes('\0');
}
