import { posix } from 'node:path';
import { secrets, type Secret } from '../../api/builtin.ts';
import type { InstanceFile } from '../../api/generated/instance.ts';
import { mebibyte } from '../../base/sizes.ts';
import { MapFieldReader } from '../../documents/fields.ts';
import { toName } from '../instance/shared/docker-flags.ts';
import { readFileMounts, readMode } from './read-mounts.ts';
import { listItems, quote, readText, type Setting } from './setting.ts';
import type { Scope } from './substitute.ts';

/** Takes the path as written in the Compose file. Returns undefined if there is no such file. */
export type ReadSecretFile = (path: string) => Promise<Buffer | undefined>;

const directory = '/run/secrets';
const contentKey = 'value';

export function buildSecret(name: string, values: readonly (readonly [string, Buffer | string])[]): Secret {
  const data = values.map(([key, value]) => [key, Buffer.from(value).toString('base64')] as const);
  return {
    apiVersion: secrets.apiVersion,
    kind: secrets.kind,
    metadata: { name },
    data: Object.fromEntries(data),
  };
}

/**
 * Sets `spec.files` for a service's `secrets`, and returns the Secrets to create. Nothing can be mounted in that read-only
 * directory, so if one secret has to be a mount of the member's file, all of them are mounts.
 */
export async function readSecrets(
  setting: Setting,
  scope: Scope,
  readFile: ReadSecretFile,
): Promise<readonly Secret[]> {
  const { node, note, project, spec } = setting;
  const isCovered = Object.values(spec.devices ?? {}).some(({ disk }) =>
    `${disk?.path ?? ''}/`.startsWith(`${directory}/`),
  );
  const files: InstanceFile[] = [];
  const created: Secret[] = [];
  const notes: string[] = [];
  for (const item of listItems(setting)) {
    const entry = item.node.kind === 'mapping' ? new MapFieldReader(item.node, item.path) : undefined;
    const source = entry?.requireText('source') ?? readText(item);
    const name = toName(source);
    const declared = project.fields.map('secrets').map(source);
    const path = posix.relative(directory, posix.resolve(directory, entry?.text('target') ?? source));
    const isPossible = !isCovered && name !== '' && /^\.?[\w-][\w.-]{0,251}$/.test(path);
    const content = isPossible ? await readContent(declared, scope, readFile) : undefined;
    if (content === undefined) {
      readFileMounts('secrets')(setting);
      return [];
    }
    if (content === 'external')
      notes.push(`${quote(source)} is external; create the Secret ${name} with the key "${contentKey}"`);
    else {
      scope.charge(content.length, node);
      created.push(buildSecret(name, [[contentKey, content]]));
    }
    const items = [{ key: contentKey, path }];
    files.push({ path: directory, secretRef: { name }, items, ...readAccess(entry) });
  }
  if (files.length > 0) spec.files = files;
  for (const text of notes) note(text);
  return created;
}

async function readContent(
  declared: MapFieldReader,
  { lookUp }: Scope,
  readFile: ReadSecretFile,
): Promise<Buffer | 'external' | undefined> {
  if (declared.node('external')?.kind === 'mapping' || declared.flag('external') === true) return 'external';
  const file = declared.text('file');
  const variable = declared.text('environment');
  const text = variable === undefined ? undefined : lookUp(variable);
  if (text !== undefined) return Buffer.from(text);
  const content = file === undefined ? undefined : await readFile(file);
  // The content must fit the size limit of a Secret.
  return content !== undefined && content.length <= mebibyte ? content : undefined;
}

function readAccess(entry: MapFieldReader | undefined): Pick<InstanceFile, 'gid' | 'mode' | 'uid'> {
  const mode = entry?.has('mode') === true ? readMode(entry) : '0444';
  if (entry !== undefined && !/^0?[0-7]{3}$/.test(mode))
    throw entry.problem('mode', 'must be an octal mode, such as 0440');
  const ids = ['uid', 'gid'].flatMap((key) => {
    const text = entry?.text(key);
    if (entry === undefined || text === undefined) return [];
    if (!/^\d+$/.test(text) || Number(text) > 65_535)
      throw entry.problem(key, 'must be a number up to 65535');
    return [[key, Number(text)] as const];
  });
  return { mode, ...Object.fromEntries(ids) };
}
