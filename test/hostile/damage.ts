import fc, { type Arbitrary } from 'fast-check';

/** What is done to the bytes of a document at last. */
export interface Damage {
  readonly act: 'cut' | 'flip' | 'insert';
  readonly at: number;
  readonly byte: number;
}

export const damage: Arbitrary<Damage> = fc.record({
  act: fc.constantFrom('cut', 'flip', 'insert'),
  at: fc.nat(3_000),
  byte: fc.nat(255),
});
export function damageBytes(bytes: Buffer, damage: Damage | undefined): Buffer {
  if (damage === undefined || bytes.length === 0) return bytes;
  const at = damage.at % bytes.length;
  const before = bytes.subarray(0, at);
  const after = bytes.subarray(at);
  switch (damage.act) {
    case 'cut':
      return before;
    case 'insert':
      return Buffer.concat([before, Buffer.from([damage.byte]), after]);
    case 'flip':
      return Buffer.concat([before, Buffer.from([damage.byte]), after.subarray(1)]);
  }
}
