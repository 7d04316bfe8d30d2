import { DecodeError, maxDepth, ValueCount } from '../schema/decode-error.ts';
import { decodeJson } from '../schema/decode-json.ts';
import type { JsonObject } from '../../base/json-object.ts';
import { ProtobufReader } from '../../base/protobuf-reader.ts';
import { type Field, messages, rootMessages } from './protobuf-messages.ts';

// kubectl 1.32 and later, helm and all typed Go clients send built-in kinds as protobuf, with no fallback to JSON.
const magic = Buffer.from('k8s\0', 'latin1');

export function isProtobuf(body: Buffer): boolean {
  return body.subarray(0, magic.length).equals(magic);
}

/** Returns the object as JSON, or undefined if there is no message table for its kind. */
export function decodeProtobufObject(body: Buffer): JsonObject | undefined {
  const top = { depth: 0, count: new ValueCount() };
  try {
    const unknown = decodeMessage('Unknown', body.subarray(magic.length), top);
    const { apiVersion = '', kind = '' } = (unknown['typeMeta'] ?? {}) as {
      apiVersion?: string;
      kind?: string;
    };
    const message = rootMessages[`${apiVersion}/${kind}`] ?? rootMessages[kind];
    if (message === undefined) return undefined;
    const raw = Buffer.from((unknown['raw'] ?? '') as string, 'base64');
    return { apiVersion, kind, ...decodeMessage(message, raw, top) };
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    throw new DecodeError(`protobuf parse error: ${error.message}`, { cause: error });
  }
}

interface Level {
  readonly depth: number;
  readonly count: ValueCount;
}

function decodeMessage(name: string, bytes: Uint8Array, { depth, count }: Level): JsonObject {
  if (depth > maxDepth) throw new RangeError(`nested more than ${maxDepth} deep`);
  const fields = messages[name] ?? {};
  const reader = new ProtobufReader(bytes);
  const object: JsonObject = {};
  while (!reader.isAtEnd) {
    count.add();
    const { number, wireType } = reader.readTag();
    const field = fields[number];
    if (field === undefined) reader.skip(wireType);
    else addField(object, field, readValue(field, reader, { depth: depth + 1, count }));
  }
  return object;
}

function addField(object: JsonObject, field: Field, value: unknown): void {
  const present = object[field.name];
  if (field.isMap) {
    const { key = '', value: member } = value as { key?: string; value?: unknown };
    if (key === '__proto__') throw new RangeError('the key "__proto__" is not allowed');
    const entries = (present ?? {}) as JsonObject;
    entries[key] = member ?? (field.type.endsWith('Entry') ? {} : '');
    object[field.name] = entries;
  } else if (field.isRepeated) {
    if (Array.isArray(present)) present.push(value);
    else object[field.name] = [value];
  } else if (value !== undefined && !isProtoDefault(field, value)) {
    object[field.name] = value;
  }
}

// In proto2 messages, Go writes unset strings as empty and unset flags as false. JSON omits them.
function isProtoDefault(field: Field, value: unknown): boolean {
  return (field.type === 'string' && value === '') || (field.type === 'flag' && value === false);
}

function readValue(field: Field, reader: ProtobufReader, level: Level): unknown {
  switch (field.type) {
    case 'string':
      return Buffer.from(reader.readBytes()).toString('utf8');
    case 'bytes':
      return Buffer.from(reader.readBytes()).toString('base64');
    case 'int':
      return Number(BigInt.asIntN(64, reader.readVarint()));
    case 'bool':
    case 'flag':
      return reader.readVarint() !== 0n;
    case 'map':
      return decodeMessage('MapEntry', reader.readBytes(), level);
    case 'bytesMap':
      return decodeMessage('BytesMapEntry', reader.readBytes(), level);
    case 'time':
      return formatTime(decodeMessage('Time', reader.readBytes(), level), 0);
    case 'microTime':
      return formatTime(decodeMessage('Time', reader.readBytes(), level), 6);
    default:
      return readSchemaValue(field, reader, level);
  }
}

/** Reads quantities, the types of CRD schemas, and nested messages. */
function readSchemaValue(field: Field, reader: ProtobufReader, level: Level): unknown {
  switch (field.type) {
    case 'double':
      return reader.readDouble();
    case 'quantity':
      return decodeMessage('Quantity', reader.readBytes(), level)['string'] ?? '0';
    case 'json':
      return readJson(reader.readBytes(), level);
    case 'schemaOrBool': {
      const { schema, allows = false } = decodeMessage('SchemaOrBool', reader.readBytes(), level);
      return schema ?? allows;
    }
    case 'schemaOrArray': {
      const { schema, schemas } = decodeMessage('SchemaOrArray', reader.readBytes(), level);
      return schema ?? schemas;
    }
    default:
      return decodeMessage(field.type, reader.readBytes(), level);
  }
}

/** A value of any type, which the message carries as JSON. */
function readJson(bytes: Uint8Array, level: Level): unknown {
  const { raw = '' } = decodeMessage('Json', bytes, level) as { raw?: string };
  return raw === '' ? null : decodeJson(Buffer.from(raw, 'base64'), level.count).value;
}

function formatTime({ seconds, nanos }: JsonObject, digits: 0 | 6): string | undefined {
  if (seconds === undefined && nanos === undefined) return undefined;
  const text = new Date(Number(seconds ?? 0) * 1000).toISOString().slice(0, 19);
  if (digits === 0) return `${text}Z`;
  return `${text}.${String(Math.floor(Number(nanos ?? 0) / 1000)).padStart(6, '0')}Z`;
}
