import type { CelBudget } from './cel-budget.ts';
import { CelCompileError } from './cel-error.ts';
import { type CelType, type Variables, formatType } from './cel-type.ts';
import type { CelValue } from './cel-value.ts';
import { TypeChecker } from './check-expression.ts';
import { estimateCost } from './estimate-cost.ts';
import { evaluate } from './evaluate.ts';
import { functionTable, type FunctionTable } from './function-table.ts';
import { parseExpression } from './parse-expression.ts';
import type { Scope } from './scope.ts';

/** A type-checked CEL expression, which can fail only on its input values. */
export interface CelProgram {
  readonly type: CelType;
  readonly mentions: ReadonlySet<string>;
  /** The worst-case cost of one evaluation, given the maximum sizes of its values. */
  readonly maxCost: number;
  /** Throws `CelEvaluationError`, or `CelBudgetError` when the budget is used up. */
  evaluate(values: ReadonlyMap<string, CelValue>, budget: CelBudget): CelValue;
}

export interface CelOptions {
  readonly wanted?: CelType;
  readonly allowsMixedLiterals?: boolean;
  readonly functions?: FunctionTable;
}

/** Throws `CelCompileError`, including when the expression does not have the `wanted` type. */
export function compileCel(
  source: string,
  variables: Variables,
  { wanted, allowsMixedLiterals = false, functions = functionTable }: CelOptions = {},
): CelProgram {
  const checker = new TypeChecker({ source, variables, functions, allowsMixedLiterals });
  const root = checker.check(parseExpression(source));
  const type = checker.resolve(root.type);
  if (wanted !== undefined && formatType(type) !== formatType(wanted) && formatType(type) !== 'dyn') {
    const message = `must evaluate to ${formatType(wanted)}, not to ${formatType(type)}`;
    throw new CelCompileError(source, [{ offset: 0, message }]);
  }
  return {
    type,
    mentions: checker.mentioned,
    get maxCost() {
      return estimateCost(root, variables).cost;
    },
    evaluate(values, budget) {
      let scope: Scope | undefined;
      for (const [name, value] of values) scope = { name, value, outer: scope };
      return evaluate(root, scope, budget);
    },
  };
}
