import type { CompileExpression, ProgramInput } from '../../api/placement/placement-program.ts';
import { describeError } from '../../base/describe-error.ts';
import { isJsonObject } from '../../base/json-object.ts';
import { CelBudget } from './cel-budget.ts';
import { CelCompileError } from './cel-error.ts';
import { compileCel, type CelProgram } from './cel-program.ts';
import { celTypes, type CelType, type Variables } from './cel-type.ts';
import { CelMap, type CelValue } from './cel-value.ts';

type Role = Parameters<CompileExpression>[1];

/** The limit per member, because the leader evaluates each expression for every member on every placement. */
const maxSteps = 20_000;

const { bool, int } = celTypes;
const text: CelType = { kind: 'basic', name: 'string', maxSize: 253 };
const labels: CelType = { kind: 'map', key: text, value: text, maxSize: 64 };
const shared = { name: text, labels, cpus: int, memoryBytes: int };
const variables: Variables = new Map([
  ['reason', text],
  declare('instance', { ...shared, project: text, type: text, image: text }),
  declare('member', {
    ...shared,
    groups: { kind: 'list', element: text, maxSize: 64 },
    instanceCount: int,
    reservedCpus: int,
    reservedMemoryBytes: int,
  }),
]);

/** Returns the program, or why the expression is rejected. */
export function checkPlacementExpression(source: string, role: Role): CelProgram | string {
  try {
    const program = compileCel(source, variables, { wanted: role === 'filter' ? bool : int });
    const { maxCost } = program;
    return maxCost <= maxSteps
      ? program
      : `it may take ${maxCost} steps for one member, and ${maxSteps} are allowed; do without loops inside loops`;
  } catch (error) {
    if (error instanceof CelCompileError) return error.message;
    throw error;
  }
}

export const compilePlacementExpression: CompileExpression = (source, role) => {
  const program = checkPlacementExpression(source, role);
  if (typeof program === 'string') return () => ({ problem: program });
  return (input) => {
    const values = new Map(Object.entries(input).map(([name, value]) => [name, toCelValue(value)]));
    try {
      const result = program.evaluate(values, new CelBudget(maxSteps));
      return typeof result === (role === 'filter' ? 'boolean' : 'bigint')
        ? Number(result)
        : { problem: 'its result is of the wrong type' };
    } catch (error) {
      return { problem: describeError(error) };
    }
  };
};

function declare<Name extends 'instance' | 'member'>(
  name: Name,
  fields: Record<keyof ProgramInput[Name], CelType>,
): [string, CelType] {
  return [name, { kind: 'object', name, fields: new Map(Object.entries(fields)) }];
}

function toCelValue(value: unknown): CelValue {
  if (Array.isArray(value)) return value.map(toCelValue);
  if (isJsonObject(value)) return new Fields(value);
  return typeof value === 'number' ? BigInt(value) : String(value);
}

/** Converts fields lazily, when an expression reads them. */
class Fields extends CelMap {
  readonly #fields: Readonly<Record<string, unknown>>;

  constructor(fields: Readonly<Record<string, unknown>>) {
    super();
    this.#fields = fields;
  }

  get size(): number {
    return this.keys().length;
  }

  keys(): readonly string[] {
    return Object.keys(this.#fields);
  }

  get(key: CelValue): CelValue | undefined {
    return typeof key === 'string' && Object.hasOwn(this.#fields, key)
      ? toCelValue(this.#fields[key])
      : undefined;
  }
}
