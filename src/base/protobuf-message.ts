import { ProtobufReader } from './protobuf-reader.ts';

/** A field's number and type, and whether it is repeated. `int` is a signed integer of up to 64 bits, or an enum. */
type Field = readonly [number: number, type: 'bool' | 'int' | 'string' | Schema, label?: 'repeated'];

export interface Schema {
  readonly [name: string]: Field;
}

type Value<Type> = Type extends Schema
  ? Message<Type>
  : { bool: boolean; int: number; string: string }[Type & ('bool' | 'int' | 'string')];

export type Message<S extends Schema> = {
  readonly [Name in keyof S]?:
    (S[Name][2] extends 'repeated' ? readonly Value<S[Name][1]>[] : Value<S[Name][1]>) | undefined;
};

const varintType = 0;
const delimitedType = 2;

/** Writes every defined field, also one with a default value, as proto2 does. */
export function encodeMessage<S extends Schema>(schema: S, message: Message<S>): Buffer {
  return encode(schema, message);
}

/** Skips fields that the schema lacks, or has with another wire type. Throws a `RangeError` for malformed bytes. */
export function decodeMessage<S extends Schema>(schema: S, bytes: Uint8Array): Message<S> {
  return decode(schema, bytes) as Message<S>; // `decode` follows the schema's types
}

function encode(schema: Schema, message: Readonly<Record<string, unknown>>): Buffer {
  const parts = Object.entries(schema).flatMap(([name, [number, type]]) =>
    [message[name] ?? []].flat().flatMap((value: unknown) => {
      if (type === 'bool' || type === 'int') return [varint(number * 8 + varintType), varint(Number(value))];
      const bytes = type === 'string' ? Buffer.from(String(value)) : encode(type, value as typeof message); // a nested message
      return [varint(number * 8 + delimitedType), varint(bytes.length), bytes];
    }),
  );
  return Buffer.concat(parts);
}

function varint(value: number): Uint8Array {
  const bytes: number[] = [];
  let rest = BigInt.asUintN(64, BigInt(value));
  for (; rest >= 0x80n; rest >>= 7n) bytes.push(Number(rest & 0x7fn) | 0x80);
  return Uint8Array.from([...bytes, Number(rest)]);
}

function decode(schema: Schema, bytes: Uint8Array): Record<string, unknown> {
  const reader = new ProtobufReader(bytes);
  const fields = Object.entries(schema);
  const single: Record<string, unknown> = {};
  const lists: Record<string, unknown[]> = {};
  while (!reader.isAtEnd) {
    const { number, wireType } = reader.readTag();
    const [name, [, type = 'int', label] = []] = fields.find(([, field]) => field[0] === number) ?? [];
    if (name === undefined || wireType !== (type === 'bool' || type === 'int' ? varintType : delimitedType))
      reader.skip(wireType);
    else if (label === 'repeated') (lists[name] ??= []).push(readValue(reader, type));
    else single[name] = readValue(reader, type);
  }
  return { ...single, ...lists };
}

function readValue(reader: ProtobufReader, type: Field[1]): unknown {
  if (type === 'bool') return reader.readVarint() !== 0n;
  if (type === 'int') return Number(BigInt.asIntN(64, reader.readVarint()));
  return type === 'string' ? Buffer.from(reader.readBytes()).toString() : decode(type, reader.readBytes());
}
