/** Computes once per object, and keeps the result as long as the object lives. Only for objects that are never modified. */
export function memoize<T extends object, R>(compute: (object: T) => R): (object: T) => R {
  const known = new WeakMap<T, R>();
  return (object) => {
    const found = known.get(object);
    if (found !== undefined || known.has(object)) return found as R; // the result itself may be undefined
    const result = compute(object);
    known.set(object, result);
    return result;
  };
}
