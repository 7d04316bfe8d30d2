import { isJsonObject } from '../../base/json-object.ts';
import type { InstanceApplication } from '../generated/instance.ts';

/** The program of a container without an init. The Instance can override the image's settings. */
export interface Application extends InstanceApplication {
  readonly environment?: Readonly<Record<string, string>>;
}

/**
 * In the root of a disk: the part `config` of the OCI image that it was made from. On the disk it follows every snapshot, copy and
 * move, and stays that of the disk's own version when the tag has moved on.
 */
export const applicationFile = '.muster-application';
export const mostApplicationBytes = 128 * 1024;

/** The Secret of a namespace with which its images are fetched. Members may read no other one of a tenant. */
export const registrySecret = 'registry-credentials';

/** Throws a sentence where it is not what the OCI image specification describes. */
export function parseApplication(config: unknown): Application {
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
