import { type Command, InvalidArgumentError, Option } from 'commander';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import type { InstanceOrProfile, InstanceOrProfileKind } from '../instance/shared/configured.ts';
import type { OutputForm } from '../shared/output.ts';

const outputForms: readonly OutputForm[] = ['table', 'wide', 'name', 'csv', 'json', 'yaml'];

export interface GlobalFlags {
  readonly kubeconfig?: string;
}

export interface OutputFlags extends GlobalFlags {
  readonly output: OutputForm;
}

export interface WaitFlags {
  /** Whether the command waits for the result. False with `--no-wait`. */
  readonly wait?: boolean;
}

export interface SizeFlags {
  /** False with `--no-size`, which drops the size limits of disks. */
  readonly size?: boolean;
}

/** The timeout of commands without a time limit. It is the longest timer that Node supports. */
export const maxTimeoutMs = 2 ** 31 - 1;

/** `never` stands for the argument types that the command declares. */
type Act = (...given: never[]) => Promise<void>;
type ActInCluster = (connection: ClusterConnection, ...given: never[]) => Promise<void>;

/**
 * Returns an action that lazily imports the function that `find` resolves to. That function gets the command's arguments,
 * followed by its flags merged with the program's.
 */
export function lazyAction(find: () => Promise<Act>) {
  return async (...given: readonly unknown[]): Promise<void> => {
    const act = await find();
    await act(...(readGiven(given) as never[]));
  };
}

/** Like `lazyAction`, for a command that needs a cluster. The function first gets the connection, with the selected namespace. */
export function lazyClusterAction(find: () => Promise<ActInCluster>, limitMs?: number) {
  return lazyAction(async () => {
    const [act, { withCluster }] = await Promise.all([find(), import('../shared/cluster-connection.ts')]);
    return async (...given: readonly unknown[]) => {
      const flags = given.at(-1) as GlobalFlags & { readonly namespace?: string };
      await withCluster(
        flags.kubeconfig,
        ({ namespace, ...connection }) =>
          act({ ...connection, namespace: flags.namespace ?? namespace }, ...(given as never[])),
        limitMs,
      );
    };
  });
}

/** Like `lazyClusterAction`, for a command whose first argument names an instance or a profile. The function gets that object. */
export function lazyInstanceOrProfileAction(
  kind: InstanceOrProfileKind,
  find: () => Promise<(owner: InstanceOrProfile, ...given: never[]) => Promise<void> | void>,
) {
  return lazyClusterAction(async () => {
    const [act, { openInstanceOrProfile }] = await Promise.all([
      find(),
      import('../instance/shared/configured.ts'),
    ]);
    return async (connection, name: string, ...given: never[]) => {
      await act(await openInstanceOrProfile(connection, kind, name), ...given);
    };
  });
}

/** commander hands over the arguments, the command's own flags and the command. */
function readGiven(given: readonly unknown[]): readonly unknown[] {
  const command = given.at(-1) as Command;
  const { format, ...flags } = command.optsWithGlobals<{ readonly format?: OutputForm }>();
  // --format is an alias of --output.
  return [...given.slice(0, -2), format === undefined ? flags : { ...flags, output: format }];
}

/** Adds a subcommand that works in one namespace. */
export function addNamespacedCommand(parent: Command, usage: string, description: string): Command {
  return parent.command(usage).description(description).addOption(namespaceOption());
}

/** Adds `list`, with its alias and output formats, for objects that have no namespace. */
export function addListCommand(parent: Command, description: string, usage = 'list'): Command {
  return parent
    .command(usage)
    .alias('ls')
    .description(description)
    .addOption(outputOption())
    .addOption(formatOption());
}

export function outputOption(byDefault: OutputForm = 'table'): Option {
  return new Option('-o, --output <form>', 'output format').choices(outputForms).default(byDefault);
}

/** LXD's name for `--output`. */
export function formatOption(): Option {
  return new Option('-f, --format <form>', 'the same as --output').choices(outputForms).hideHelp();
}

export function namespaceOption(): Option {
  return new Option('-n, --namespace <namespace>', 'the namespace; default: the kubeconfig\'s, or "default"');
}

export function targetProjectOption(): Option {
  return new Option('--target-project <namespace>', 'the target namespace');
}

export function noWaitOption(): Option {
  return new Option('--no-wait', 'return as soon as the cluster has accepted the request');
}

export function noSizeOption(): Option {
  return new Option('--no-size', "drop the original's size, for a dir pool without project quotas");
}

export function readNumber(min: number, max: number): (text: string) => number {
  return (text) => {
    if (/^\d+$/.test(text) && Number(text) >= min && Number(text) <= max) return Number(text);
    throw new InvalidArgumentError(`write a number from ${min} to ${max}`);
  };
}

/** An option that may be repeated. */
export function listOption(flags: string, description: string): Option {
  return new Option(flags, description)
    .argParser<readonly string[]>((value, values) => [...values, value])
    .default([], 'none; may be repeated');
}
