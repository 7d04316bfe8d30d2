import assert from 'node:assert/strict';
import { decodeMessage, encodeMessage } from '../../../src/base/protobuf-message.ts';

const schema = {
  number: [1, 'int'],
  text: [2, 'string'],
  parts: [3, { isOn: [1, 'bool'] }, 'repeated'],
} as const;

describe('base/protobuf-message', () => {
  const cases = [
    { name: 'a default value', message: { number: 0 }, hex: '0800' },
    { name: 'a number of two bytes', message: { number: 150 }, hex: '089601' },
    { name: 'a negative number', message: { number: -2 }, hex: '08feffffffffffffffff01' },
    { name: 'text', message: { text: 'é' }, hex: '1202c3a9' },
    { name: 'repeated messages', message: { parts: [{ isOn: true }, {}] }, hex: '1a0208011a00' },
  ];
  for (const { name, message, hex } of cases) {
    it(`writes and reads ${name}`, () => {
      assert.equal(encodeMessage(schema, message).toString('hex'), hex);
      assert.deepEqual(decodeMessage(schema, Buffer.from(hex, 'hex')), message);
    });
  }

  it('skips an unknown field, and one with another wire type', () => {
    assert.deepEqual(decodeMessage(schema, Buffer.from('780110020803', 'hex')), { number: 3 });
  });

  it('rejects a truncated message', () => {
    assert.throws(() => decodeMessage(schema, Buffer.from('120561', 'hex')), RangeError);
  });
});
