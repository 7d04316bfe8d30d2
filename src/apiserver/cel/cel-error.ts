/** A problem in an expression, with its offset in the text. */
export interface CelProblem {
  readonly offset: number;
  readonly message: string;
}

/** The expression does not compile. The message shows each problem below its source line. */
export class CelCompileError extends Error {
  override readonly name = 'CelCompileError';

  constructor(source: string, problems: readonly CelProblem[]) {
    super(problems.map((problem) => describeProblem(source, problem)).join('\n'));
  }
}

/** The evaluation failed for these values. A logical operator may still get a result without the failed operand. */
export class CelEvaluationError extends Error {
  override readonly name = 'CelEvaluationError';
}

/** The evaluation took too many steps; nothing catches this within an expression. */
export class CelBudgetError extends Error {
  override readonly name = 'CelBudgetError';

  constructor() {
    super('operation cancelled: actual cost limit exceeded');
  }
}

/** Uses cel-go's format, which users know from kubectl: the position, the source line, and dots leading to a caret. */
function describeProblem(source: string, { offset, message }: CelProblem): string {
  const before = source.slice(0, offset);
  const lineNumber = before.split('\n').length;
  const column = offset - (before.lastIndexOf('\n') + 1);
  const line = source.split('\n')[lineNumber - 1] ?? '';
  return `ERROR: <input>:${lineNumber}:${column + 1}: ${message}\n | ${line}\n | ${'.'.repeat(column)}^`;
}
