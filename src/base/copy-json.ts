/**
 * Returns a deep copy of a JSON value. Controllers copy an object in every pass, and `structuredClone` was their greatest
 * cost.
 */
export function copyJson<T>(value: T): T {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map(copyJson) as T; // copying does not change an element's type
  // Spread first, so that a key such as `__proto__` is an own property and assigning to it does not set the prototype.
  const copy = { ...value };
  for (const key in copy) if (typeof copy[key] === 'object') copy[key] = copyJson(copy[key]);
  return copy;
}
