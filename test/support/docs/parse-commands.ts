export interface Step {
  readonly line: number;
  /** For bash, as the page has it. */
  readonly command: string;
  /** The page says "until Ctrl-C" of it. */
  readonly isEndless: boolean;
}

/** A command is a line, with those that a backslash, a pipe or a here-document adds. */
export function parseCommands(block: string, firstLine: number): readonly Step[] {
  const pattern = /^(?! *#)(?=.*\S)(?:.*[\\|]\n)*(?:.*(?<!<)<<-? *['"]?(\w+)['"]?.*\n[^]*?^\1$|.*)/gm;
  return [...block.matchAll(pattern)].map(({ 0: command, index }) => ({
    line: firstLine + block.slice(0, index).split('\n').length - 1,
    command,
    isEndless: /#.*until Ctrl-C/.test(command),
  }));
}

/** Commands after a prompt, between what they print. */
export function parseTranscript(block: string, firstLine: number): readonly Step[] {
  const typed = block.split('\n').map((line) => (line.startsWith('$ ') ? line.slice(2) : ''));
  return parseCommands(typed.join('\n'), firstLine);
}
