/** Formats flags for the native helpers: one letter for each flag that is set, or `-` for none. */
export function formatFlags(flags: Readonly<Record<string, boolean | undefined>>): string {
  return (
    Object.keys(flags)
      .filter((letter) => flags[letter] === true)
      .join('') || '-'
  );
}
