import { join } from 'node:path';
import type { Command } from 'commander';

import { instanceColumns } from '../../src/cli/instance/shared/instance-columns.ts';
import { buildProgram as buildMuster } from '../../src/cli/program/build-program.ts';
import { buildProgram as buildMusterd } from '../../src/daemon/build-program.ts';
import { readKinds } from '../generate/build-modules.ts';
import { root } from '../root.ts';
import { readReasons, readTables, type Table } from './read-sources.ts';
import type { Surface } from './surface.ts';

interface Schema {
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
  readonly additionalProperties?: Schema | boolean;
  readonly enum?: readonly unknown[];
}

interface Definition {
  readonly spec: {
    readonly names: {
      readonly kind: string;
      readonly plural: string;
      readonly shortNames?: readonly string[];
    };
    readonly versions: readonly {
      readonly name: string;
      readonly schema: { readonly openAPIV3Schema: Schema };
      readonly additionalPrinterColumns?: readonly { readonly name: string; readonly priority?: number }[];
    }[];
  };
}

type Entry = readonly [subject: string, names: readonly string[]];

/** Reads the surface of this checkout. A promised reason counts as present while the sources contain it. */
export async function readSurface(promised: Surface): Promise<Surface> {
  const commands = [buildMuster(), buildMusterd()].flatMap((program) =>
    listCommands(program, program.name()),
  );
  const kinds = (await readKinds(join(root, 'crds'))).map(({ crd }) => crd as unknown as Definition); // the tests of crds/ check the shape
  const sets: readonly Entry[] = [
    ...commands.map(([path, command]): Entry => [path, listWords(command)]),
    ...kinds.flatMap(describeFields),
    ['reasons', await readReasons(root, promised.sets['reasons'] ?? [])],
  ];
  const tables = [...kinds.flatMap(listKindTables), ...listInstanceTables(), ...(await readTables(root))];
  const sequences = tables.flatMap(([subject, columns]): readonly Entry[] => {
    const titles = columns.map(({ title }) => title);
    const narrow = columns.filter(({ isWide }) => !isWide).map(({ title }) => title);
    return [
      [`columns of ${subject}`, narrow],
      [`wide columns of ${subject}`, titles],
    ];
  });
  return { sets: Object.fromEntries(sets), sequences: Object.fromEntries(sequences) };
}

/** Includes hidden commands. */
function listCommands(command: Command, path: string): readonly (readonly [string, Command])[] {
  return [[path, command], ...command.commands.flatMap((one) => listCommands(one, `${path} ${one.name()}`))];
}

function listWords({ commands, options }: Command): readonly string[] {
  const flags = options.flatMap(({ short, long, argChoices = [] }) =>
    [short, long]
      .filter((flag) => flag !== undefined)
      .flatMap((flag) => [flag, ...argChoices.map((choice) => `${flag}=${choice}`)]),
  );
  return [...commands.flatMap((one) => [one.name(), ...one.aliases()]), ...flags].toSorted();
}

export function describeFields({ spec: { names, versions } }: Definition): readonly Entry[] {
  return [
    [`names of ${names.kind}`, [names.plural, ...(names.shortNames ?? [])]],
    ...versions.map(({ name, schema }): Entry => [
      `fields of ${names.kind} ${name}`,
      listFields(schema.openAPIV3Schema, '').toSorted(),
    ]),
  ];
}

function listFields(
  { properties = {}, items, additionalProperties, enum: values = [] }: Schema,
  at: string,
): string[] {
  return [
    ...values.map((value) => `${at}=${String(value)}`),
    ...Object.entries(properties).flatMap(([name, one]) => [
      `${at}.${name}`,
      ...listFields(one, `${at}.${name}`),
    ]),
    ...(items === undefined ? [] : listFields(items, `${at}[]`)),
    ...(typeof additionalProperties === 'object' ? listFields(additionalProperties, `${at}.*`) : []),
  ];
}

function listKindTables({ spec: { names, versions } }: Definition): readonly Table[] {
  return versions.map(({ name, additionalPrinterColumns = [] }) => [
    `${names.kind} ${name}`,
    additionalPrinterColumns.map(({ name: title, priority = 0 }) => ({ title, isWide: priority > 0 })),
  ]);
}

/** These are assembled at run time, so the sources do not show their order. */
function listInstanceTables(): readonly Table[] {
  return [false, true].map((isEverywhere) => [
    isEverywhere ? 'muster list -A' : 'muster list',
    instanceColumns(undefined, isEverywhere).map(({ title, isWide = false }) => ({ title, isWide })),
  ]);
}
