import assert from 'node:assert/strict';
import { secrets, type Secret } from '../../src/api/builtin.ts';
import { compileKindSchema } from '../../src/apiserver/schema/kind-schema.ts';
import { translateCompose, type ComposeTranslation } from '../../src/cli/compose/translate-compose.ts';
import { parseDocument } from '../../src/documents/parse-yaml.ts';
import { readDefinitions } from './kinds.ts';

const schemas = new Map(readDefinitions().map(({ kind }) => [kind.kind, compileKindSchema(kind)]));

/** Translates a Compose file with these files beside it, and checks each object against its schema. */
export async function compose(
  text: string,
  files: Readonly<Record<string, string>> = {},
): Promise<ComposeTranslation> {
  const composition = await translateCompose(parseDocument(text, 'compose.yaml'), {
    directory: '/srv/My Shop',
    home: '/home/me',
    pool: 'local',
    variables: { TAG: '16', EMPTY: '' },
    readSecretFile: (file) =>
      Promise.resolve(files[file] === undefined ? undefined : Buffer.from(files[file])),
    readEnvFile: (file) =>
      Promise.resolve(files[file] === undefined ? undefined : { file, text: files[file] }),
  });
  for (const object of composition.objects) {
    if (object.kind === secrets.kind) continue;
    const schema = schemas.get(object.kind);
    assert(schema !== undefined);
    const metadata = { ...object.metadata, ...(object.kind !== 'ImageRemote' && { namespace: 'shop' }) };
    const { object: pruned, unknownFields } = schema.prune({ ...object, metadata });
    assert.deepEqual([unknownFields, schema.validate(schema.applyDefaults(pruned))], [[], []]);
  }
  return composition;
}

/** The decoded data of each Secret, by name. */
export function readSecretsOf({ objects }: ComposeTranslation): Record<string, Record<string, string>> {
  const decode = ({ data = {} }: Secret) =>
    Object.fromEntries(
      Object.entries(data).map(([key, value]) => [key, Buffer.from(value, 'base64').toString()]),
    );
  const found = objects.filter(({ kind }) => kind === secrets.kind);
  return Object.fromEntries(found.map((secret) => [secret.metadata.name, decode(secret)]));
}

/** The spec of the last object, which is the last service's. */
export function readLastSpec({ objects }: ComposeTranslation): object | undefined {
  const last = objects.at(-1);
  return last !== undefined && 'spec' in last ? last.spec : undefined;
}
