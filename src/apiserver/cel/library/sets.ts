import type { CelValue } from '../cel-value.ts';
import { isEqual } from '../equality.ts';
import { type Overload, overloadWithCost } from '../overload.ts';

type List = readonly CelValue[];

const product = { cost: ([left = 0, right = 0]: readonly number[]): number => left * right };
const bothWays = { cost: (sizes: readonly number[]): number => 2 * product.cost(sizes) };

export const setOverloads: readonly Overload[] = [
  overloadWithCost(product, 'sets::contains(list<A>, list<A>): bool', contains),
  overloadWithCost(
    bothWays,
    'sets::equivalent(list<A>, list<A>): bool',
    (a: List, b: List) => contains(a, b) && contains(b, a),
  ),
  overloadWithCost(product, 'sets::intersects(list<A>, list<A>): bool', (a: List, b: List) =>
    a.some((item) => b.some((other) => isEqual(item, other))),
  ),
];

function contains(list: List, wanted: List): boolean {
  return wanted.every((item) => list.some((other) => isEqual(item, other)));
}
