export interface Step {
  readonly line: number;
  /** For bash, as the page has it. */
  readonly command: string;
  /** The page says "until Ctrl-C" of it. */
  readonly isEndless: boolean;
  /** Its comment begins with "on n2" or "in rome". */
  readonly place?: string | undefined;
  /** It gets a terminal, into which this is typed: its comment says `answer "yes"`, or names `$EDITOR`. */
  readonly typed?: string | undefined;
  /** Its comment begins with "exit code 1". */
  readonly exitCode?: number | undefined;
}

/** A command is a line, with those that a backslash, a pipe or a here-document adds. */
export function parseCommands(block: string, firstLine: number): readonly Step[] {
  const pattern = /^(?! *#)(?=.*\S)(?:.*[\\|]\n)*(?:.*(?<!<)<<-? *['"]?(\w+)['"]?.*\n[^]*?^\1$|.*)/gm;
  return [...block.matchAll(pattern)].map(({ 0: command, index }) =>
    readStep(command, firstLine + block.slice(0, index).split('\n').length - 1),
  );
}

/** What the comment tells the reader, the test does too. */
export function readStep(command: string, line: number): Step {
  const [beforeDocument = ''] = command.split(/(?<=<<-? *['"]?\w+['"]?.*)\n/);
  const [, comment = ''] = /\s# (.*)/.exec(beforeDocument) ?? [];
  const [, exitCode] = /^exit code (\d+)/.exec(comment) ?? [];
  return {
    line,
    command,
    isEndless: comment.includes('until Ctrl-C'),
    place: /^(?:on|in) (\w+)(?:$|[:,;])/.exec(comment)?.[1],
    typed: /answer "(.+?)"/.exec(comment)?.[1] ?? (comment.includes('$EDITOR') ? '' : undefined),
    exitCode: exitCode === undefined ? undefined : Number(exitCode),
  };
}

/** Commands after a prompt, between what they print. */
export function parseTranscript(block: string, firstLine: number): readonly Step[] {
  const typed = block.split('\n').map((line) => (line.startsWith('$ ') ? line.slice(2) : ''));
  return parseCommands(typed.join('\n'), firstLine);
}
