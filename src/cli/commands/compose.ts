import { existsSync, readFileSync } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';
import { parseEnv } from 'node:util';
import { describeError } from '../../base/describe-error.ts';
import { plainLine } from '../../base/plain-line.ts';
import type { Variables } from '../compose/interpolate.ts';
import { translateCompose, type Composition } from '../compose/translate-compose.ts';
import { UsageError } from '../usage-error.ts';
import { formatYaml, parseYaml } from '../yaml.ts';

/** Asks no cluster, and changes nothing. */
export function printCompose(file: string, { storage }: { readonly storage: string }): Promise<void> {
  const directory = dirname(resolve(file));
  const readEnvFile = (path: string): Variables | undefined => {
    try {
      return parseEnv(readFileSync(resolve(directory, path), 'utf8'));
    } catch {
      return undefined; // whoever needs it says so
    }
  };
  const variables = { ...readEnvFile('.env'), ...process.env };
  try {
    const requests = { project: basename(directory), pool: storage, variables, readEnvFile };
    const { objects, notes } = translateCompose(parseYaml(readFileSync(file, 'utf8')), requests);
    process.stdout.write(objects.map(formatYaml).join('---\n'));
    for (const note of notes) console.error(plainLine(note));
    if (objects.some(needsHost))
      console.error('Published ports and bind mounts work once spec.hostAccess of the Cluster allows them.');
    const override = file.replace(/\.ya?ml$/, '.override$&');
    if (override !== file && existsSync(override))
      console.error(`${override} is not read; merge both files with "docker compose config"`);
  } catch (error) {
    throw new UsageError(`${file}: ${describeError(error)}`);
  }
  return Promise.resolve();
}

function needsHost({ spec }: Composition['objects'][number]): boolean {
  const devices = Object.values(('devices' in spec ? spec.devices : undefined) ?? {});
  return devices.some(({ disk, proxy }) => proxy !== undefined || disk?.source?.startsWith('/') === true);
}
