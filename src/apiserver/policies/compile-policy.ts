import type { AdmissionPolicySpec } from '../../api/access/admission-policy.ts';
import type { StatusCause } from '../../api/api-error.ts';
import { CelCompileError } from '../cel/cel-error.ts';
import { compileCel, type CelProgram } from '../cel/cel-program.ts';
import { celTypes, formatType, listOf, mapOf, type CelType, type Variables } from '../cel/cel-type.ts';
import { policyFunctionTable } from '../cel/function-table.ts';
import { fieldCause } from '../schema/field-cause.ts';

export interface PolicyExpression {
  readonly source: string;
  /** Absent if the expression does not compile. */
  readonly program?: CelProgram;
}

/** A policy's expressions, in the order of its spec. */
export interface CompiledPolicy {
  readonly spec: AdmissionPolicySpec;
  readonly matchConditions: readonly PolicyExpression[];
  readonly variables: ReadonlyMap<string, PolicyExpression>;
  readonly validations: readonly PolicyExpression[];
  readonly messages: readonly (PolicyExpression | undefined)[];
  readonly auditAnnotations: readonly PolicyExpression[];
  /** A policy with one of these is not stored. */
  readonly problems: readonly StatusCause[];
}

const { bool, dyn, string: text } = celTypes;

function objectOf(name: string, fields: Readonly<Record<string, CelType>>): CelType {
  return { kind: 'object', name: `kubernetes.${name}`, fields: new Map(Object.entries(fields)) };
}

const kindType = objectOf('GroupVersionKind', { group: text, version: text, kind: text });
const resourceType = objectOf('GroupVersionResource', { group: text, version: text, resource: text });
const requestType = objectOf('AdmissionRequest', {
  kind: kindType,
  resource: resourceType,
  subResource: text,
  requestKind: kindType,
  requestResource: resourceType,
  requestSubResource: text,
  name: text,
  namespace: text,
  operation: text,
  userInfo: objectOf('UserInfo', {
    username: text,
    uid: text,
    groups: listOf(text),
    extra: mapOf(text, listOf(text)),
  }),
  dryRun: bool,
  options: dyn,
});
const namespaceType = objectOf('Namespace', {
  metadata: objectOf('NamespaceMetadata', {
    name: text,
    generateName: text,
    namespace: text,
    labels: mapOf(text, text),
    annotations: mapOf(text, text),
    finalizers: listOf(text),
    generation: celTypes.int,
    resourceVersion: text,
    UID: text,
    creationTimestamp: dyn,
    deletionTimestamp: dyn,
    deletionGracePeriodSeconds: celTypes.int,
  }),
  spec: dyn,
  status: dyn,
});
const authorizerVariables: Variables = new Map([
  ['authorizer', { kind: 'opaque', name: 'Authorizer' }],
  ['authorizer.requestResource', { kind: 'opaque', name: 'ResourceCheck' }],
]);

export function compilePolicy(spec: AdmissionPolicySpec): CompiledPolicy {
  const problems: StatusCause[] = [];
  const variableTypes = new Map<string, CelType>();
  const plain: Variables = new Map([
    ['object', dyn],
    ['oldObject', dyn],
    ['request', requestType],
    ['namespaceObject', namespaceType],
    // It fills up as the variables are compiled, so each sees only those before it.
    ['variables', { kind: 'object', name: 'kubernetes.variables', fields: variableTypes }],
    ...(spec.paramKind === undefined ? [] : [['params', dyn] as const]),
  ]);
  const all: Variables = new Map([...plain, ...authorizerVariables]);
  const compile = (
    path: string,
    source: string,
    types: readonly CelType[],
    known = all,
  ): PolicyExpression => {
    const result = compileExpression(source, known, types);
    if (typeof result !== 'string') return { source, program: result };
    problems.push(fieldCause.invalid(`spec.${path}`, source, result));
    return { source };
  };
  const { matchConditions = [], variables = [], validations = [], auditAnnotations = [] } = spec;
  const conditions = matchConditions.map(({ expression }, index) =>
    compile(`matchConditions[${index}].expression`, expression, [bool]),
  );
  const compiledVariables = variables.map(({ name, expression }, index) => {
    const compiled = compile(`variables[${index}].expression`, expression, []);
    variableTypes.set(name, compiled.program?.type ?? dyn);
    return [name, compiled] as const;
  });
  return {
    spec,
    matchConditions: conditions,
    variables: new Map(compiledVariables),
    validations: validations.map(({ expression }, index) =>
      compile(`validations[${index}].expression`, expression, [bool]),
    ),
    messages: validations.map(({ messageExpression = '' }, index) =>
      messageExpression === ''
        ? undefined
        : compile(`validations[${index}].messageExpression`, messageExpression, [text], plain),
    ),
    auditAnnotations: auditAnnotations.map(({ valueExpression }, index) =>
      compile(`auditAnnotations[${index}].valueExpression`, valueExpression, [text, celTypes.null]),
    ),
    problems,
  };
}

/** Returns the program, or why it is refused. As in Kubernetes, the type must be known before the expression runs. */
function compileExpression(
  source: string,
  variables: Variables,
  types: readonly CelType[],
): CelProgram | string {
  try {
    const program = compileCel(source, variables, { functions: policyFunctionTable });
    const names = types.map(formatType);
    if (names.length === 0 || names.includes(formatType(program.type))) return program;
    const wanted = names.length === 1 ? names.join('') : `one of [${names.join(' ')}]`;
    return `must evaluate to ${wanted} but got ${formatType(program.type)}`;
  } catch (error) {
    if (error instanceof CelCompileError) return `compilation failed: ${error.message}`;
    throw error;
  }
}
