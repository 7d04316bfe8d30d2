// Manual pages, from what the programs know of their commands.
import type { Command } from 'commander';

/** File name and roff: a page for the program, and one for each of its commands with all that are below it. */
export function formatManuals(program: Command, version: string): ReadonlyMap<string, string> {
  const name = program.name();
  const pages = listBelow(program).map((command) => {
    const sections = listAll(command).map((one) => formatCommand(one, one === command));
    const page = `${name}-${command.name()}`;
    return [`${page}.1`, formatPage(page, command, version, [...sections, seeAlso(name)])] as const;
  });
  const commands = listBelow(program).map((one) => formatItem(`${name}-${one.name()}(1)`, one.description()));
  const sections = [formatCommand(program, true), '.SH COMMANDS', ...commands];
  return new Map([[`${name}.1`, formatPage(name, program, version, sections)], ...pages]);
}

function formatPage(page: string, command: Command, version: string, sections: readonly string[]): string {
  const [summary = ''] = command.description().split(/[.;:] /);
  const head = `.TH ${escape(page.toUpperCase())} 1 "" "Muster ${version}" "Muster Manual"`;
  return [head, '.nh', '.ad l', '.SH NAME', `${escape(page)} \\- ${escape(summary)}`, ...sections, ''].join(
    '\n',
  );
}

function formatCommand(command: Command, isFirst: boolean): string {
  const help = command.createHelp();
  const usage = escape(help.commandUsage(command));
  const flags = help.visibleOptions(command).filter(({ long }) => long !== '--help');
  return [
    ...(isFirst ? ['.SH SYNOPSIS', usage, '.SH DESCRIPTION'] : [`.SS ${usage}`]),
    escape(command.description()),
    ...help.visibleArguments(command).map((one) => formatItem(one.name(), help.argumentDescription(one))),
    ...flags.map((flag) => formatItem(flag.flags, help.optionDescription(flag))),
  ].join('\n');
}

function listBelow(command: Command): readonly Command[] {
  const visible = command.createHelp().visibleCommands(command);
  return visible.filter((one) => one.name() !== 'help');
}

function listAll(command: Command): readonly Command[] {
  return [command, ...listBelow(command).flatMap(listAll)];
}

const formatItem = (term: string, text: string) => `.TP\n\\fB${escape(term)}\\fR\n${escape(text)}`;
const seeAlso = (name: string) => `.SH SEE ALSO\n.BR ${name} (1)`;

/** To roff a line that begins with a dot or an apostrophe is a request, and a bare hyphen is no minus. */
function escape(text: string): string {
  return text
    .replaceAll('\\', '\\e')
    .replaceAll('-', '\\-')
    .replaceAll('"', '\\(dq')
    .replace(/^(?=[.'])/gm, '\\&');
}
