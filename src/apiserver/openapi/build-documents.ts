import type { JsonObject } from '../../base/json-object.ts';
import type { ServedKind } from '../schema/served-kind.ts';
import { type Operation, operationId, type Parameter, patchTypes, pathsOf } from './operations.ts';
import { publishSchemas } from './published-schema.ts';
import { groupVersionKind } from './schema-names.ts';
import { toV2Schema } from './v2-schema.ts';

const info = { title: 'Muster', version: 'v1' };
const bodyTypes = ['application/json', 'application/yaml'];

/** The OpenAPI v3 document of one group version; `kinds` are all of that version. */
export function buildV3Document(kinds: readonly ServedKind[]): JsonObject {
  const refTo = (name: string): string => `#/components/schemas/${name}`;
  const content = (schema: string, types: readonly string[]): JsonObject =>
    Object.fromEntries(types.map((type) => [type, { schema: { $ref: refTo(schema) } }]));
  const describe = (kind: ServedKind, { body, answer, action }: Operation): JsonObject => ({
    ...(body === undefined ? {} : { requestBody: { content: content(body, requestTypes(kind, action)) } }),
    responses: { '200': { description: 'OK', content: content(answer, bodyTypes) } },
  });
  const describeType = ({ type }: Parameter): JsonObject => ({ schema: { type, uniqueItems: true } });
  const paths = buildPaths(kinds, describe, describeType);
  return { openapi: '3.0.0', info, paths, components: { schemas: publishSchemas(kinds, refTo) } };
}

/** The one Swagger document of all kinds, for clients that know no newer form. */
export function buildV2Document(kinds: readonly ServedKind[]): JsonObject {
  const refTo = (name: string): string => `#/definitions/${name}`;
  const describe = (kind: ServedKind, { answer, action }: Operation): JsonObject => ({
    consumes: requestTypes(kind, action),
    produces: bodyTypes,
    responses: { '200': { description: 'OK', schema: { $ref: refTo(answer) } } },
  });
  const describeBody = ({ body, action }: Operation): JsonObject[] => {
    const required = action !== 'delete' && action !== 'deletecollection';
    return body === undefined ? [] : [{ name: 'body', in: 'body', required, schema: { $ref: refTo(body) } }];
  };
  const describeType = ({ type }: Parameter): JsonObject => ({ type, uniqueItems: true });
  const paths = buildPaths(kinds, describe, describeType, describeBody);
  const definitions = Object.entries(publishSchemas(kinds, refTo)).map(([name, schema]) => [
    name,
    toV2Schema(schema),
  ]);
  return { swagger: '2.0', info, paths, definitions: Object.fromEntries(definitions) as JsonObject };
}

/** Builds the parts that OpenAPI v2 and v3 share. The callbacks add the parts that differ. */
function buildPaths(
  kinds: readonly ServedKind[],
  describe: (kind: ServedKind, operation: Operation) => JsonObject,
  describeType: (parameter: Parameter) => JsonObject,
  describeBody: (operation: Operation) => readonly JsonObject[] = () => [],
): JsonObject {
  const describeParameter = (parameter: Parameter): JsonObject => ({
    name: parameter.name,
    in: parameter.in,
    description: parameter.description,
    ...(parameter.in === 'path' ? { required: true } : {}),
    ...describeType(parameter),
  });
  const describeOperation = (kind: ServedKind, path: string, operation: Operation): JsonObject => {
    const { description, action, parameters, document = kind } = operation;
    return {
      description,
      operationId: operationId(kind, path, operation),
      tags: [tagOf(kind)],
      parameters: [...describeBody(operation), ...parameters.map(describeParameter)],
      ...describe(kind, operation),
      'x-kubernetes-action': action,
      'x-kubernetes-group-version-kind': groupVersionKind(document, document.kind),
    };
  };
  const paths = kinds.flatMap((kind) =>
    pathsOf(kind).map(({ path, pathParameters, operations }) => {
      const methods = operations.map((one) => [one.method, describeOperation(kind, path, one)] as const);
      const parameters = pathParameters.map(describeParameter);
      return [path, { ...Object.fromEntries(methods), parameters }] as const;
    }),
  );
  return Object.fromEntries(paths);
}

function requestTypes(kind: ServedKind, action: Operation['action']): readonly string[] {
  return action === 'patch' ? patchTypes(kind) : bodyTypes;
}

function tagOf({ group, version }: ServedKind): string {
  return `${group === '' ? 'core' : group}_${version}`.replaceAll(/[^A-Za-z0-9]/gu, '_');
}
