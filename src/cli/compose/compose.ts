import { createReadStream, existsSync, statSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, isAbsolute, relative, resolve } from 'node:path';
import { secrets } from '../../api/builtin.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { InstanceSet } from '../../api/generated/instance-set.ts';
import { instances, instanceSets } from '../../api/generated/resources.ts';
import { buildReplica, nameReplica } from '../../api/instance/instance-set.ts';
import { makeOutputPrivate } from '../../base/print-secret.ts';
import { sanitizeLine } from '../../base/sanitize-line.ts';
import { parseDocument } from '../../documents/parse-yaml.ts';
import { readBytes, readTextFile } from '../../documents/read-text.ts';
import { describeHostNeeds, listHostPaths } from './describe-host-needs.ts';
import type { EnvFile } from './parse-env-file.ts';
import { resolvePath } from './read-mounts.ts';
import { translateCompose } from './translate-compose.ts';
import { readTarget } from '../instance/shared/launch-spec.ts';
import { formatYaml } from '../shared/yaml.ts';

interface ComposeFlags {
  readonly storage: string;
  readonly namespace?: string;
  readonly target?: string;
}

/** Contacts no cluster, and changes nothing. */
export async function printComposeAsManifests(
  file: string,
  { storage, namespace, target }: ComposeFlags,
): Promise<void> {
  const place = { directory: dirname(resolve(file)), home: homedir() };
  const readEnvFile = (path: string): Promise<EnvFile | undefined> => {
    const absolute = resolvePath(path, place);
    return readIfPresent(isAbsolute(file) ? absolute : relative('.', absolute));
  };
  const readSecretFile = async (path: string): Promise<Buffer | undefined> => {
    const absolute = resolvePath(path, place);
    // A file that only root or the member can read is mounted from the member instead.
    return existsSync(absolute) && statSync(absolute).isFile()
      ? readBytes(createReadStream(absolute), absolute).catch(() => undefined)
      : undefined;
  };
  const { objects, notes, defaults } = await translateCompose(parseDocument(await readTextFile(file), file), {
    ...place,
    variables: process.env,
    readEnvFile,
    readSecretFile,
    pool: storage,
    namespace,
    placement: target === undefined ? undefined : readTarget(target),
  });
  if (objects.some(({ kind }) => kind === secrets.kind)) makeOutputPrivate();
  process.stdout.write(objects.map(formatYaml).join('---\n'));
  const created = [
    ...objects.filter((object): object is Instance => object.kind === instances.kind),
    ...objects
      .filter((object): object is InstanceSet => object.kind === instanceSets.kind)
      .flatMap(listReplicas),
  ];
  const missingPaths = listHostPaths(created).filter((path) => !existsSync(path));
  for (const line of [...notes, ...defaults, ...describeHostNeeds(created, missingPaths)])
    console.error(sanitizeLine(line));
  if (objects.some(({ kind }) => kind === secrets.kind))
    console.error(
      'The output has Secrets with the values of secrets and env_file; keep it out of version control.',
    );
  const override = file.replace(/\.ya?ml$/, '.override$&');
  if (override !== file && existsSync(override))
    console.error(`${override} is not read; merge both files with "docker compose config"`);
}

function listReplicas(set: InstanceSet): readonly Instance[] {
  return Array.from({ length: set.spec.replicas }, (_, index) => ({
    ...buildReplica(set, ''),
    metadata: { ...set.metadata, name: nameReplica(set, index) },
  }));
}

/** A directory counts as absent: `.env` is also a common name for a Python environment. */
async function readIfPresent(file: string): Promise<EnvFile | undefined> {
  if (!existsSync(file) || statSync(file).isDirectory()) return undefined;
  return { file, text: await readTextFile(file) };
}
