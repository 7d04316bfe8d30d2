// Finds the inputs that can carry a secret, so that a new one fails the test until it has a case.
import path from 'node:path';
import type { Command } from 'commander';
import { root } from '../../../scripts/root.ts';
import { referenceFields } from '../../../src/api/generated/references.ts';
import { buildProgram as buildMuster } from '../../../src/cli/program/build-program.ts';
import { buildProgram as buildMusterd } from '../../../src/daemon/build-program.ts';
import { readCrds } from '../../../src/manifests/sync-definitions.ts';

interface Schema {
  readonly description?: string;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
  readonly additionalProperties?: Schema | boolean;
}

interface Definition {
  readonly spec: { names: { kind: string }; versions: { schema: { openAPIV3Schema: Schema } }[] };
}

/** The fields that hold a secret themselves, and those whose Secret has a fixed name. */
function listFields(
  { description = '', properties = {}, items, additionalProperties }: Schema,
  at: string,
): string[] {
  const entries = items ?? additionalProperties;
  const isInput =
    /\.(env|environment|userData|vendorData|\w*(Password|Secret|SecretName|Token)|password|token)$/.test(at);
  return [
    ...(isInput ? [at] : []),
    ...(description.match(/\bSecret [a-z]+(-[a-z]+)+\b(?!-)/g) ?? []),
    ...Object.entries(properties).flatMap(([name, one]) =>
      name === 'status' ? [] : listFields(one, `${at}.${name}`),
    ),
    ...(typeof entries === 'object' ? listFields(entries, `${at}.*`) : []),
  ];
}

/** A flag that names a file or a Secret has no secret in its own value. */
function listFlags(command: Command, words: string): string[] {
  const flags = command.options.filter(({ flags: text }) =>
    /--(env|\S*(password|token)) <(?!file>|name>)/.test(text),
  );
  return [
    ...flags.map(({ long }) => `${words} ${long}`),
    ...command.commands.flatMap((one) => listFlags(one, `${words} ${one.name()}`)),
  ];
}

/** Such as `Notifier.spec.secretName`, `Secret zone-keys` or `muster exec --env`. */
export async function listSecretInputs(): Promise<readonly string[]> {
  const definitions = (await readCrds(path.join(root, 'crds'))) as unknown as Definition[];
  const found = [
    ...definitions.flatMap(({ spec }) =>
      listFields(spec.versions[0].schema.openAPIV3Schema, spec.names.kind),
    ),
    ...Object.entries(referenceFields).flatMap(([kind, fields]) =>
      fields.filter(({ kinds }) => kinds.includes('Secret')).map((field) => [kind, ...field.path].join('.')),
    ),
    ...[buildMuster(), buildMusterd()].flatMap((program) => listFlags(program, program.name())),
  ];
  // These reach a host only as a part of an instance's spec.
  const inherited = /^(Profile\.spec|InstanceSet\.spec\.template\.spec|Snapshot\.spec\.settings)\./;
  return [...new Set(found.map((input) => input.replace(inherited, 'Instance.spec.')))].toSorted();
}
