import { CelEvaluationError } from '../cel-error.ts';
import { CelOpaque } from '../cel-value.ts';
import { type Overload, overloadWithCost, overload, stringScanCost } from '../overload.ts';
import { nanosPerUnit as scale, parseQuantity } from '../../../api/formats/parse-quantity.ts';

class Quantity extends CelOpaque {
  readonly typeName = 'quantity';
  readonly nanos: bigint;

  constructor(nanos: bigint) {
    super();
    this.nanos = nanos;
  }

  equals(other: CelOpaque): boolean {
    return other instanceof Quantity && other.nanos === this.nanos;
  }
}

export const quantityOverloads: readonly Overload[] = [
  overloadWithCost(stringScanCost, 'quantity(string): quantity', readQuantity),
  overloadWithCost(
    stringScanCost,
    'isQuantity(string): bool',
    (text: string) => parseQuantity(text) !== undefined,
  ),
  ...['quantity.sign(): int', 'sign(quantity): int'].map((signature) =>
    overload(signature, ({ nanos }: Quantity) => BigInt(Number(nanos > 0n) - Number(nanos < 0n))),
  ),
  overload('quantity.isInteger(): bool', ({ nanos }: Quantity) => isInteger(nanos)),
  overload('quantity.asInteger(): int', ({ nanos }: Quantity) => {
    if (isInteger(nanos)) return nanos / scale;
    throw new CelEvaluationError('cannot convert value to integer');
  }),
  overload('quantity.asApproximateFloat(): double', ({ nanos }: Quantity) => Number(nanos) / Number(scale)),
  overload('quantity.isGreaterThan(quantity): bool', (a: Quantity, b: Quantity) => a.nanos > b.nanos),
  overload('quantity.isLessThan(quantity): bool', (a: Quantity, b: Quantity) => a.nanos < b.nanos),
  overload('quantity.compareTo(quantity): int', (a: Quantity, b: Quantity) =>
    BigInt(Number(a.nanos > b.nanos) - Number(a.nanos < b.nanos)),
  ),
  overload('quantity.add(quantity): quantity', (a: Quantity, b: Quantity) => new Quantity(a.nanos + b.nanos)),
  overload('quantity.add(int): quantity', (a: Quantity, b: bigint) => new Quantity(a.nanos + b * scale)),
  overload('quantity.sub(quantity): quantity', (a: Quantity, b: Quantity) => new Quantity(a.nanos - b.nanos)),
  overload('quantity.sub(int): quantity', (a: Quantity, b: bigint) => new Quantity(a.nanos - b * scale)),
];

function readQuantity(text: string): Quantity {
  const nanos = parseQuantity(text);
  if (nanos !== undefined) return new Quantity(nanos);
  throw new CelEvaluationError(
    "quantities must match the regular expression '^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'",
  );
}

function isInteger(nanos: bigint): boolean {
  const whole = nanos / scale;
  return nanos % scale === 0n && whole >= -(2n ** 63n) && whole < 2n ** 63n;
}
