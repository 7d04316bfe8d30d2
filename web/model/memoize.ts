/** Objects of the API are never changed, only replaced: what was worked out of one holds as long as it lives. */
export function memoize<T extends object, R>(compute: (object: T) => R): (object: T) => R {
  const known = new WeakMap<T, R>();
  return (object) => {
    const found = known.get(object);
    if (found !== undefined) return found;
    const result = compute(object);
    known.set(object, result);
    return result;
  };
}
