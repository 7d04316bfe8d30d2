import { UsageError } from '../../base/usage-error.ts';

/** Splits `a,b`. Throws for an empty or repeated item. */
export function splitList(text: string): readonly string[] {
  const parts = text.split(',').map((part) => part.trim());
  if (parts.includes(''))
    throw new UsageError(`"${text}" has an empty item: separate names with single commas`);
  const unseen = new Set(parts);
  const twice = parts.find((part) => !unseen.delete(part));
  if (twice !== undefined) throw new UsageError(`"${twice}" is listed twice`);
  return parts;
}
