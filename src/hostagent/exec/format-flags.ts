/** As our helpers take them: a word of letters. */
export function formatFlags(flags: Readonly<Record<string, boolean | undefined>>): string {
  return (
    Object.keys(flags)
      .filter((letter) => flags[letter] === true)
      .join('') || '-'
  );
}
