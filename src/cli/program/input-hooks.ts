import type { Command } from 'commander';

const inputHelp = `Settings can also come from standard input: as LXD prints them, as a spec, or as a whole object. Arguments override them.`;

/** Passes the document on standard input, if there is one, to the command as the flag `input`. */
export function acceptStdinDocument(kind: string, command: Command, help = inputHelp): Command {
  return command.addHelpText('after', `\n${help}`).hook('preAction', async () => {
    // A link's token can come from standard input instead.
    if (command.getOptionValue('token') === '-') return;
    const { readOptionalStdinDocument } = await import('../shared/forms/read-optional-stdin-document.ts');
    command.setOptionValue('input', await readOptionalStdinDocument(kind));
  });
}

/** As in `lxc`, every `set` command reads a value of `-` from standard input, unless that is a terminal. */
export function addStdinValueHooks(program: Command): void {
  program.hook('preAction', async (_program, command) => {
    const given = command.processedArgs as readonly (string | readonly string[])[]; // a `set` has no parsed arguments
    if (command.name() !== 'set' || !Array.isArray(given.at(-1))) return;
    const words = given.flat();
    if (!words.some((word) => word.endsWith('-')) || process.stdin.isTTY) return;
    const { replaceDashWithStdin } = await import('../shared/forms/replace-dash-with-stdin.ts');
    const read = await replaceDashWithStdin(words);
    command.processedArgs = [...read.slice(0, given.length - 1), read.slice(given.length - 1)];
  });
}
