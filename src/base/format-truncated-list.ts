const shownMax = 4;

/** Joins the first items for a message, and counts the rest. */
export function formatTruncatedList(items: readonly string[]): string {
  const shown = items.slice(0, shownMax).join(', ');
  return items.length > shownMax ? `${shown} and ${items.length - shownMax} more` : shown;
}
