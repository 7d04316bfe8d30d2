import { parseBytes } from '../../../api/formats/quantity.ts';
import { describeError } from '../../../base/describe-error.ts';
import { CelEvaluationError } from '../cel-error.ts';
import { type Overload, overload, overloadWithCost, stringScanCost } from '../overload.ts';

/** Muster's own functions. Its fields also accept LXD's units, such as `1GiB`, which `quantity` does not read. */
export const byteSizeOverloads: readonly Overload[] = [
  overload('byteSize(int): int', (bytes: bigint) => bytes),
  overloadWithCost(stringScanCost, 'byteSize(string): int', readBytes),
  overloadWithCost(stringScanCost, 'isByteSize(string): bool', (text: string) => {
    try {
      return readBytes(text) >= 0n;
    } catch {
      return false;
    }
  }),
];

function readBytes(text: string): bigint {
  try {
    return BigInt(parseBytes(text));
  } catch (error) {
    throw new CelEvaluationError(describeError(error));
  }
}
