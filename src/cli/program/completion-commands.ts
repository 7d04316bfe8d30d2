import { Argument, type Command } from 'commander';
import { lazyAction, type GlobalFlags } from './flags.ts';

type Shell = 'bash' | 'fish' | 'zsh';

/** The scripts that shells load. They only call `muster __complete`, so they never go stale. */
export const completionScripts: Readonly<Record<Shell, string>> = {
  bash: `# bash completion for muster; load it with: source <(muster completion bash)
_muster() {
  local line
  COMPREPLY=()
  while IFS=$'\\t' read -r line _; do
    COMPREPLY+=("$line")
  done < <(muster __complete -- "\${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null)
}
complete -F _muster muster
`,
  zsh: `#compdef muster
# zsh completion for muster; load it with: source <(muster completion zsh)
_muster() {
  local -a candidates
  local word help
  while IFS=$'\\t' read -r word help; do
    candidates+=("\${word//:/\\\\:}:\${help}")
  done < <(muster __complete -- "\${(@)words[2,CURRENT]}" 2>/dev/null)
  _describe muster candidates
}
# As a file of fpath this is run in place of the first completion.
if [[ $funcstack[1] == _muster ]]; then _muster "$@"; else compdef _muster muster; fi
`,
  fish: `# fish completion for muster; load it with: muster completion fish | source
complete -c muster -f -a '(muster __complete -- (commandline -opc)[2..] (commandline -ct) 2>/dev/null)'
`,
};

export function addCompletionCommands(program: Command): void {
  program
    .command('completion')
    .description('print a shell completion script')
    .addArgument(new Argument('<shell>').choices(Object.keys(completionScripts)))
    .action((shell: Shell) => {
      process.stdout.write(completionScripts[shell]);
    });
  program.command('__complete [words...]', { hidden: true }).action(
    lazyAction(async () => {
      const { printCandidates } = await import('../completion/complete.ts');
      return (words: readonly string[], flags: GlobalFlags) => printCandidates(program, words, flags);
    }),
  );
}
