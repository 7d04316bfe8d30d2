import { type CelType, celTypes, isDyn } from './cel-type.ts';

/** The type variables bound so far. An overload is tried on a copy, which is kept if the overload matches. */
export type Bindings = ReadonlyMap<string, CelType>;

/** Returns the bindings under which `given` is assignable to `wanted`, or undefined if there are none. */
export function unifyTypes(bindings: Bindings, wanted: CelType, given: CelType): Bindings | undefined {
  const left = lookUp(bindings, wanted);
  const right = lookUp(bindings, given);
  if (right.kind === 'variable') return bind(bindings, right.name, left);
  if (left.kind === 'variable') return bind(bindings, left.name, right);
  if (isDyn(left) || isDyn(right)) return bindings;
  if (isNull(right) && acceptsNull(left)) return bindings;
  if (isNull(left) && acceptsNull(right)) return bindings;
  return assignSameKind(bindings, left, right);
}

function assignSameKind(bindings: Bindings, left: CelType, right: CelType): Bindings | undefined {
  if (left.kind !== right.kind) return undefined;
  if ('name' in left) return 'name' in right && left.name === right.name ? bindings : undefined;
  if (left.kind === 'type') return bindings;
  const given = innerOf(right);
  let known: Bindings | undefined = bindings;
  for (const [index, inner] of innerOf(left).entries()) {
    known = known && unifyTypes(known, inner, given[index] ?? celTypes.dyn);
  }
  return known;
}

function isNull(type: CelType): boolean {
  return type.kind === 'basic' && type.name === 'null_type';
}

function acceptsNull(type: CelType): boolean {
  if (type.kind === 'basic') return type.name === 'duration' || type.name === 'timestamp';
  return type.kind === 'object' || type.kind === 'opaque' || type.kind === 'optional';
}

function lookUp(bindings: Bindings, type: CelType): CelType {
  let found = type;
  while (found.kind === 'variable') {
    const bound = bindings.get(found.name);
    if (bound === undefined) return found;
    found = bound;
  }
  return found;
}

function bind(bindings: Bindings, name: string, type: CelType): Bindings | undefined {
  if (type.kind === 'variable' && type.name === name) return bindings;
  if (mentions(bindings, type, name)) return undefined;
  return new Map([...bindings, [name, type]]);
}

function mentions(bindings: Bindings, type: CelType, name: string): boolean {
  const found = lookUp(bindings, type);
  if (found.kind === 'variable') return found.name === name;
  return innerOf(found).some((inner) => mentions(bindings, inner, name));
}

/** The type with every known variable replaced. */
export function substitute(bindings: Bindings, type: CelType): CelType {
  return mapInner(lookUp(bindings, type), (inner) => substitute(bindings, inner));
}

/** Gives the type variables of a signature fresh names, so that two calls to it do not share bindings. */
export function renameVariables(type: CelType, suffix: string): CelType {
  if (type.kind === 'variable') return { kind: 'variable', name: `${type.name}${suffix}` };
  return mapInner(type, (inner) => renameVariables(inner, suffix));
}

/** Returns the type parameters of a list, map, optional or type. */
function innerOf(type: CelType): readonly CelType[] {
  if (type.kind === 'list') return [type.element];
  if (type.kind === 'map') return [type.key, type.value];
  return 'of' in type ? [type.of] : [];
}

function mapInner(type: CelType, change: (inner: CelType) => CelType): CelType {
  if (type.kind === 'list') return { ...type, element: change(type.element) };
  if (type.kind === 'map') return { ...type, key: change(type.key), value: change(type.value) };
  return 'of' in type ? { ...type, of: change(type.of) } : type;
}
