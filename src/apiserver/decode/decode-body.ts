import { apiError } from '../../api/api-error.ts';
import { parseMediaType } from '../http/accept.ts';
import { type Exchange, headerOf } from '../http/exchange.ts';
import { readBody } from '../http/request-body.ts';
import { DecodeError } from '../schema/decode-error.ts';
import { decodeJson } from '../schema/decode-json.ts';
import { decodeYaml } from '../schema/decode-yaml.ts';
import { type JsonObject, isJsonObject } from '../../base/json-object.ts';
import { decodeProtobufObject, isProtobuf } from './decode-protobuf.ts';

export interface DecodedBody<T> {
  readonly value: T;
  readonly duplicateFields: readonly string[];
}

const textTypes = 'application/json, application/yaml';

/** Reads the object in the body of a POST or PUT. `expectedKind` is used only in error messages. */
export async function readObject(exchange: Exchange, expectedKind: string): Promise<DecodedBody<JsonObject>> {
  const body = await readBody(exchange);
  return decodeObject(body, headerOf(exchange.request, 'content-type'), expectedKind);
}

export function decodeObject(
  body: Buffer,
  contentType: string | undefined,
  expectedKind: string,
): DecodedBody<JsonObject> {
  const unrecognized = (problem: string): Error =>
    apiError(
      'BadRequest',
      `the object provided is unrecognized (must be of type ${expectedKind}): couldn't get version/kind; ${problem}`,
    );
  try {
    const { value, duplicateFields } = decodeByType(body, parseMediaType(contentType ?? '').type);
    if (isJsonObject(value)) return { value, duplicateFields };
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    throw unrecognized(error.message);
  }
  throw unrecognized('json parse error: the body is not an object');
}

/** Decodes the body of a merge patch or a JSON patch, which may be any JSON value. */
export function decodePatchBody(body: Buffer): DecodedBody<unknown> {
  try {
    return decodeJson(body);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    throw apiError('BadRequest', `error decoding patch: ${error.message}`);
  }
}

/** Decodes the body of a server-side apply, which is nominally YAML but usually JSON. */
export function decodeApplyBody(body: Buffer): DecodedBody<JsonObject> {
  const unusable = (problem: string): Error => apiError('BadRequest', `error decoding YAML: ${problem}`);
  try {
    const decoded = decodeJsonOrYaml(body);
    if (isJsonObject(decoded.value)) return { ...decoded, value: decoded.value };
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    throw unusable(error.message);
  }
  throw unusable('the body is not an object');
}

/** JSON is tried first, because its decoder reports duplicate keys instead of rejecting them. */
function decodeJsonOrYaml(body: Buffer): DecodedBody<unknown> {
  try {
    return decodeJson(body);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    return { value: decodeYaml(body), duplicateFields: [] };
  }
}

function decodeByType(body: Buffer, type: string): DecodedBody<unknown> {
  switch (type) {
    case '':
    case 'application/json':
      return decodeJson(body);
    case 'application/yaml':
      return { value: decodeYaml(body), duplicateFields: [] };
    case 'application/vnd.kubernetes.protobuf':
      return { value: decodeProtobuf(body), duplicateFields: [] };
    default:
      throw unsupportedMediaType(`${textTypes}, application/vnd.kubernetes.protobuf`);
  }
}

function decodeProtobuf(body: Buffer): JsonObject {
  if (!isProtobuf(body)) throw new DecodeError('protobuf parse error: the body does not start with k8s');
  const value = decodeProtobufObject(body);
  if (value === undefined) throw unsupportedMediaType(textTypes);
  return value;
}

export function unsupportedMediaType(accepted: string): Error {
  const message = `the body of the request was in an unknown format - accepted media types include: ${accepted}`;
  return apiError('UnsupportedMediaType', message);
}
