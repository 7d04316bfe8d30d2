/** Returns the arguments without the values of `NAME=VALUE` and `--token`, which may be secret. */
export function hideArguments(args: readonly string[]): readonly string[] {
  return args.map((word, index) => (args[index - 1] === '--token' ? '-' : word.replace(/=[^]*/, '=')));
}
