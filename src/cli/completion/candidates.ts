import type { Command, Option } from 'commander';

/** Completions for a command line. */
export interface Candidates {
  /** Subcommands, flags or values, with what they do. */
  readonly words: readonly { readonly word: string; readonly help: string }[];
  /** The kind of argument that is expected here, such as "member" or "group". */
  readonly argument?: string;
}

/** `words` are those after the program's name; the last one is being typed, and may be empty. */
export function findCandidates(program: Command, words: readonly string[]): Candidates {
  const current = words.at(-1) ?? '';
  const { command, positional, flag } = descend(program, words.slice(0, -1));
  if (flag !== undefined) return describeValue(/<(.+)>/.exec(flag.flags)?.[1], flag.argChoices, current);
  if (current.startsWith('-')) {
    const flags = [...command.options, ...program.options].filter(
      ({ long, hidden }) => !hidden && long?.startsWith(current),
    );
    return { words: flags.map(({ long, description }) => ({ word: long ?? '', help: description })) };
  }
  if (command.commands.length > 0) {
    const found = command.commands.filter(
      (sub) => sub.name().startsWith(current) && !sub.name().startsWith('_'),
    );
    return { words: found.map((sub) => ({ word: sub.name(), help: sub.description() })) };
  }
  const last = command.registeredArguments.at(-1);
  const expected = command.registeredArguments[positional] ?? (last?.variadic === true ? last : undefined);
  return describeValue(expected?.name(), expected?.argChoices, current);
}

export function findSubcommand(command: Command, word: string): Command | undefined {
  return command.commands.find((one) => one.name() === word || one.aliases().includes(word));
}

function describeValue(
  argument: string | undefined,
  choices: readonly string[] | undefined,
  current: string,
): Candidates {
  if (choices !== undefined) {
    const found = choices.filter((choice) => choice.startsWith(current));
    return { words: found.map((word) => ({ word, help: argument ?? '' })) };
  }
  return argument === undefined ? { words: [] } : { words: [], argument };
}

interface Place {
  command: Command;
  positional: number;
  /** The flag whose value comes next. */
  flag: Option | undefined;
}

function descend(program: Command, words: readonly string[]): Place {
  const place: Place = { command: program, positional: 0, flag: undefined };
  for (const word of words) {
    if (place.flag !== undefined) place.flag = undefined;
    else if (word.startsWith('-'))
      place.flag = findValueFlag([...place.command.options, ...program.options], word);
    else {
      const sub = findSubcommand(place.command, word);
      if (sub === undefined) place.positional += 1;
      else place.command = sub;
    }
  }
  return place;
}

function findValueFlag(options: readonly Option[], word: string): Option | undefined {
  return options.find((option) => (option.long === word || option.short === word) && option.required);
}
