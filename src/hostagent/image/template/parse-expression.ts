/** Uses Maps rather than objects, so that a template cannot reach JavaScript's built-in properties. */
export type TemplateValue = ReadonlyMap<string, TemplateValue> | boolean | string | undefined;
export type Variables = ReadonlyMap<string, TemplateValue>;
export type Expression = (variables: Variables) => TemplateValue;

type Combine = (left: TemplateValue, right: TemplateValue) => TemplateValue;

/** A template cannot be rendered. The message names the offending part. */
export class TemplateError extends Error {
  override readonly name = 'TemplateError';
}

const longestExpression = 1_000;
const tokenPattern = /"(?:[^"\\]|\\.)*"|'[^']*'|\w+|[=!]=|&&|\|\||\S/g;

const either: Combine = (left, right) => isTruthy(left) || isTruthy(right);
const both: Combine = (left, right) => isTruthy(left) && isTruthy(right);

/** From the loosest binding to the tightest. */
const operators: readonly ReadonlyMap<string, Combine>[] = [
  new Map([
    ['or', either],
    ['||', either],
  ]),
  new Map([
    ['and', both],
    ['&&', both],
  ]),
  new Map<string, Combine>([
    ['==', (left, right) => left === right],
    ['!=', (left, right) => left !== right],
    [
      'in',
      (left, right) =>
        typeof right === 'object' ? right.has(toText(left)) : toText(right).includes(toText(left)),
    ],
  ]),
];

const filters: ReadonlyMap<string, Combine> = new Map<string, Combine>([
  ['default', (value, fallback) => (isTruthy(value) ? value : fallback)],
  ['lower', (value) => toText(value).toLowerCase()],
  ['upper', (value) => toText(value).toUpperCase()],
  // A no-op, because output is never escaped.
  ['safe', (value) => value],
]);

export function isTruthy(value: TemplateValue): boolean {
  return typeof value === 'object' ? value.size > 0 : Boolean(value);
}

export function toText(value: TemplateValue): string {
  if (typeof value === 'boolean') return value ? 'True' : 'False';
  return typeof value === 'string' ? value : '';
}

/** Parses the text between `{{` and `}}`, or after `if`. `charge` is called with every operand, to limit the work. */
export function parseExpression(source: string, charge: (value: TemplateValue) => TemplateValue): Expression {
  if (source.length > longestExpression) {
    throw new TemplateError(`an expression is longer than ${longestExpression} characters`);
  }
  const tokens = [...(source.match(tokenPattern) ?? [])];
  const refuse = (token = 'its end'): never => {
    throw new TemplateError(`"${source}" has a syntax error at ${token}`);
  };
  const take = (token: string): boolean => tokens[0] === token && tokens.shift() !== undefined;
  const join =
    (combine: Combine, left: Expression, right?: Expression): Expression =>
    (variables) =>
      combine(charge(left(variables)), charge(right?.(variables)));

  function parseOperators(level: number): Expression {
    const known = operators[level];
    if (known === undefined) return parseOperand();
    const left = parseOperators(level + 1);
    const combine = known.get(tokens[0] ?? '');
    if (combine === undefined) return left;
    tokens.shift();
    return join(combine, left, parseOperators(level));
  }

  function parseOperand(): Expression {
    if (take('not') || take('!')) return join((value) => !isTruthy(value), parseOperand());
    let value = parseValue();
    while (take('|')) {
      const name = tokens.shift();
      value = join(filters.get(name ?? '') ?? refuse(name), value, take(':') ? parseValue() : undefined);
    }
    return value;
  }

  function parseUpTo(closing: string): Expression {
    const inner = parseOperators(0);
    return take(closing) ? inner : refuse(tokens[0]);
  }

  function parseValue(): Expression {
    const token = tokens.shift() ?? refuse();
    if (token === '(') return parseUpTo(')');
    const literal = readLiteral(token);
    if (literal !== undefined) return () => literal;
    if (token === 'config_get' && take('(')) {
      const found = join(lookUp, (variables) => variables.get('config'), parseUpTo(','));
      return join((value, fallback) => value ?? fallback, found, parseUpTo(')'));
    }
    if (!/^\w/.test(token)) refuse(token);
    let value: Expression = (variables) => variables.get(token);
    for (;;) {
      if (take('[')) value = join(lookUp, value, parseUpTo(']'));
      else if (take('.')) {
        const field = tokens.shift() ?? refuse();
        value = join(lookUp, value, () => field);
      } else return value;
    }
  }

  const expression = parseOperators(0);
  return tokens.length === 0 ? expression : refuse(tokens[0]);
}

function readLiteral(token: string): TemplateValue {
  if (/^["']./s.test(token)) return token.slice(1, -1).replaceAll(/\\(["\\])/g, '$1');
  if (token === 'true' || token === 'false') return token === 'true';
  return /^\d+$/.test(token) ? token : undefined;
}

function lookUp(map: TemplateValue, key: TemplateValue): TemplateValue {
  return typeof map === 'object' ? map.get(toText(key)) : undefined;
}
