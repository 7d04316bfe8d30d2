import { CelEvaluationError } from '../cel-error.ts';
import { CelDuration, CelUint, type CelValue } from '../cel-value.ts';
import { isEqual } from '../equality.ts';
import { type Overload, overloadWithCost, listTraversalCost } from '../overload.ts';
import { compareValues } from './comparison.ts';
import { toDuration, toInt, toUint } from './numbers.ts';

type List = readonly CelValue[];

const ordered = ['int', 'uint', 'double', 'bool', 'string', 'bytes', 'timestamp', 'duration'];

export const listOverloads: readonly Overload[] = [
  ...ordered.flatMap((type) => [
    overloadWithCost(listTraversalCost, `list<${type}>.isSorted(): bool`, isSorted),
    overloadWithCost(listTraversalCost, `list<${type}>.min(): ${type}`, (list: List) =>
      pickExtreme(list, 'min', -1),
    ),
    overloadWithCost(listTraversalCost, `list<${type}>.max(): ${type}`, (list: List) =>
      pickExtreme(list, 'max', 1),
    ),
  ]),
  overloadWithCost(listTraversalCost, 'list<int>.sum(): int', (list: readonly bigint[]) =>
    list.reduce((sum, item) => toInt(sum + item), 0n),
  ),
  overloadWithCost(listTraversalCost, 'list<uint>.sum(): uint', (list: readonly CelUint[]) =>
    list.reduce((sum, item) => toUint(sum.value + item.value), new CelUint(0n)),
  ),
  overloadWithCost(listTraversalCost, 'list<double>.sum(): double', (list: readonly number[]) =>
    list.reduce((sum, item) => sum + item, 0),
  ),
  overloadWithCost(listTraversalCost, 'list<duration>.sum(): duration', (list: readonly CelDuration[]) =>
    list.reduce((sum, item) => toDuration(sum.nanos + item.nanos), new CelDuration(0n)),
  ),
  overloadWithCost(listTraversalCost, 'list<A>.indexOf(A): int', (list: List, item: CelValue) =>
    BigInt(list.findIndex((other) => isEqual(other, item))),
  ),
  overloadWithCost(listTraversalCost, 'list<A>.lastIndexOf(A): int', (list: List, item: CelValue) =>
    BigInt(list.findLastIndex((other) => isEqual(other, item))),
  ),
];

function isSorted(list: List): boolean {
  return list.every((item, index) => index === 0 || compareValues(list[index - 1] ?? null, item) <= 0);
}

function pickExtreme(list: List, name: string, sign: -1 | 1): CelValue {
  const [first, ...rest] = list;
  if (first === undefined) throw new CelEvaluationError(`${name} called on empty list`);
  return rest.reduce((best, item) => (compareValues(item, best) * sign > 0 ? item : best), first);
}
