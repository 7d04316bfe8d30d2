import { encodeJson } from '../schema/encode-json.ts';
import { asText, isJsonObject, type JsonObject } from '../../base/json-object.ts';

/**
 * One line per message, with the number, key and type of each field. `[]` marks lists. `{}` marks maps, encoded as one
 * name-value message for each object key that matches the field's key pattern; `{1}` wraps each value in field 1 of another
 * message. Dotted numbers lead through wrapper messages without other fields, because the document is a union of unions.
 */
const definitions: Readonly<Record<string, string>> = {
  Document: '1 swagger text, 2 info Info, 8 paths Paths, 9 definitions Schemas',
  Info: '1 title text, 2 version text',
  Paths: '2 * PathItem{}',
  PathItem:
    '2 get Operation, 3 put Operation, 4 post Operation, 5 delete Operation, 8 patch Operation, ' +
    '9 parameters Parameter[]',
  Operation:
    '1 tags text[], 3 description text, 5 operationId text, 6 produces text[], 7 consumes text[], ' +
    '8 parameters Parameter[], 9 responses Responses, 13 x-* any{}',
  Responses: '1 * Response{1}',
  Response: '1 description text, 2.1 schema Schema',
  BodyParameter: '1 description text, 2 name text, 3 in text, 4 required flag, 5 schema Schema',
  QueryParameter:
    '1 required flag, 2 in text, 3 description text, 4 name text, 6 type text, 20 uniqueItems flag',
  PathParameter:
    '1 required flag, 2 in text, 3 description text, 4 name text, 5 type text, 19 uniqueItems flag',
  Schema:
    '1 $ref text, 2 format text, 3 title text, 4 description text, 5 default any, 6 multipleOf double, ' +
    '7 maximum double, 8 exclusiveMaximum flag, 9 minimum double, 10 exclusiveMinimum flag, 11 maxLength int, ' +
    '12 minLength int, 13 pattern text, 14 maxItems int, 15 minItems int, 16 uniqueItems flag, ' +
    '17 maxProperties int, 18 minProperties int, 19 required text[], 20 enum any[], ' +
    '21.1 additionalProperties Schema, 21.2 additionalProperties flag, 22.1 type text, 23.1 items Schema, ' +
    '25 properties Schemas, 30 example any, 31 x-* any{}',
  Schemas: '1 * Schema{}',
};

interface Field {
  readonly path: readonly number[];
  readonly key: string;
  readonly type: string;
  readonly isList: boolean;
  /** The path to each value within its entry; undefined unless the field is a map. */
  readonly inEntry?: readonly number[] | undefined;
}

const messages = new Map(
  Object.entries(definitions).map(([name, definition]) => [name, definition.split(', ').map(parseField)]),
);

function parseField(text: string): Field {
  const [, path = '', key = '', type = '', list, map] =
    /^(\S+) (\S+) (\w+)(\[\])?(?:\{(\d*)\})?$/u.exec(text) ?? [];
  const inEntry = map === undefined ? undefined : map === '' ? [2] : [2, Number(map)];
  return { path: path.split('.').map(Number), key, type, isList: list !== undefined, inEntry };
}

/**
 * Encodes the Swagger document as gnostic's protobuf message `openapi.v2.Document`. kubectl before 1.27 reads no other form
 * and refuses to apply without it, and Argo CD needs it to sync.
 */
export function encodeV2Document(document: JsonObject): Buffer {
  return encodeMessage('Document', document);
}

function encodeMessage(name: string, object: JsonObject): Buffer {
  const fields = messages.get(name) ?? [];
  return Buffer.concat(fields.flatMap((field) => encodeField(field, object)));
}

function encodeField({ path, key, type, isList, inEntry }: Field, object: JsonObject): readonly Buffer[] {
  if (inEntry === undefined) {
    const value = object[key];
    if (value === undefined) return [];
    const values: readonly unknown[] = isList && Array.isArray(value) ? value : [value];
    return values.map((one) => place(path, encodeValue(type, one)));
  }
  const named = Object.entries(object).filter(([name]) => name.startsWith(key.replace('*', '')));
  return named.map(([name, value]) => {
    const entry = [place([1], encodeValue('text', name)), place(inEntry, encodeValue(type, value))];
    return place(path, delimited(Buffer.concat(entry)));
  });
}

/** A field's encoded value, without its tag. */
interface Encoded {
  readonly wireType: 0 | 1 | 2;
  readonly bytes: Uint8Array;
}

/** Returns undefined if the value does not have this type. */
function encodeValue(type: string, value: unknown): Encoded | undefined {
  switch (type) {
    case 'text':
      return asText(value) === '' ? undefined : delimited(Buffer.from(asText(value)));
    case 'flag':
      return value === true ? { wireType: 0, bytes: varint(1) } : undefined;
    case 'int':
      return typeof value === 'number' ? { wireType: 0, bytes: varint(value) } : undefined;
    case 'double':
      return typeof value === 'number' || typeof value === 'bigint'
        ? { wireType: 1, bytes: new Uint8Array(Float64Array.of(Number(value)).buffer) }
        : undefined;
    case 'any':
      // Arbitrary values are sent as YAML text, and JSON is valid YAML.
      return delimited(place([2], delimited(Buffer.from(encodeJson(value)))));
    default:
      return isJsonObject(value) ? encodeObject(type, value) : undefined;
  }
}

function encodeObject(type: string, object: JsonObject): Encoded {
  if (type !== 'Parameter') return delimited(encodeMessage(type, object));
  switch (object['in']) {
    case 'body':
      return delimited(place([1, 1], delimited(encodeMessage('BodyParameter', object))));
    case 'path':
      return delimited(place([1, 2, 4], delimited(encodeMessage('PathParameter', object))));
    default:
      return delimited(place([1, 2, 3], delimited(encodeMessage('QueryParameter', object))));
  }
}

function delimited(bytes: Uint8Array): Encoded {
  return { wireType: 2, bytes };
}

/** Encodes the value with its tag, nested in one message per further number in the path. */
function place([number = 0, ...rest]: readonly number[], value: Encoded | undefined): Buffer {
  if (value === undefined) return Buffer.alloc(0);
  const { wireType, bytes } = rest.length === 0 ? value : delimited(place(rest, value));
  const length = wireType === 2 ? [varint(bytes.length)] : [];
  return Buffer.concat([varint(number * 8 + wireType), ...length, bytes]);
}

function varint(value: number): Uint8Array {
  const bytes: number[] = [];
  let rest = value;
  while (rest >= 0x80) {
    bytes.push((rest % 0x80) + 0x80);
    rest = Math.floor(rest / 0x80);
  }
  return Uint8Array.from([...bytes, rest]);
}
