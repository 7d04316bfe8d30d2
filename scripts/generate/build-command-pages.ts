import type { Command } from 'commander';

import { escapeText, formatCode, formatPage, formatRows } from './format-markdown.ts';

const source = 'the programs themselves';

/** File name in `docs/reference/commands` → its text: a page for each command of `muster`, and one for `musterd`. */
export function buildCommandPages(muster: Command, musterd: Command): Map<string, string> {
  const commands = listBelow(muster).toSorted((a, b) => a.name().localeCompare(b.name(), 'en'));
  const pages = [...commands, musterd].map((command) => ({ command, file: `${command.name()}.md` }));
  const rows = pages.map(({ command, file }) => [
    `[${nameOf(command)}](${file})`,
    escapeText(command.description()),
  ]);
  const index = formatPage(source, [
    '# Commands',
    'These pages show the `--help` text of each command. Every `muster` command accepts these flags:',
    formatFlags(muster),
    formatRows(['Command', 'Description'], rows),
  ]);
  return new Map([
    ['index.md', index],
    ...pages.map(({ command, file }) => [file, formatPage(source, describeCommand(command, '#'))] as const),
  ]);
}

function describeCommand(command: Command, heading: string): readonly string[] {
  const help = command.createHelp();
  const below = listBelow(command);
  const aliases = command.aliases().map(formatCode).join(', ');
  const described = command.registeredArguments.filter((one) => help.argumentDescription(one) !== '');
  return [
    `${heading} ${nameOf(command)}`,
    escapeText(command.description())
      .replace(/^./, (letter) => letter.toUpperCase())
      .replace(/[^.]$/, '$&.'),
    below.length === 0 ? formatText(`${nameOf(command)} ${command.usage()}`) : '',
    aliases === '' ? '' : `Also called ${aliases}.`,
    formatRows(
      ['Argument', 'Meaning'],
      described.map((one) => [formatCode(one.name()), escapeText(help.argumentDescription(one))]),
    ),
    formatFlags(command),
    formatText(readNotes(command)),
    ...below.flatMap((one) => describeCommand(one, heading === '#' ? '##' : '###')),
  ];
}

function formatFlags(command: Command): string {
  const help = command.createHelp();
  const options = help.visibleOptions(command).filter(({ long }) => long !== '--help');
  return formatRows(
    ['Flag', 'Meaning'],
    options.map((option) => [formatCode(option.flags), escapeText(help.optionDescription(option))]),
  );
}

/** What its help says after the flags. */
function readNotes(command: Command): string {
  const written: string[] = [];
  command.configureOutput({ writeOut: (text) => written.push(text) }).outputHelp();
  return written.join('').split(command.helpInformation())[1] ?? '';
}

function formatText(text: string): string {
  return text.trim() === '' ? '' : `\`\`\`text\n${text.replaceAll(/^\n+|\s+$/g, '')}\n\`\`\``;
}

function listBelow(command: Command): readonly Command[] {
  return command
    .createHelp()
    .visibleCommands(command)
    .filter((one) => one.name() !== 'help');
}

function nameOf(command: Command): string {
  return command.parent === null ? command.name() : `${nameOf(command.parent)} ${command.name()}`;
}
