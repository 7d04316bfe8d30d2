import type { OpenApiSchema } from '../../schema/open-api-schema.ts';
import { type CelProgram, compileCel } from '../cel-program.ts';
import { type CelType, type Variables, celTypes, optionalOf } from '../cel-type.ts';

export const ruleReasons = [
  'FieldValueInvalid',
  'FieldValueForbidden',
  'FieldValueRequired',
  'FieldValueDuplicate',
] as const;

type RuleReason = (typeof ruleReasons)[number];

/** One entry of `x-kubernetes-validations`. */
export interface RuleDefinition {
  readonly rule: string;
  readonly message?: string;
  readonly messageExpression?: string;
  readonly reason?: RuleReason;
  readonly fieldPath?: string;
  readonly optionalOldSelf?: boolean;
}

export function rulesOfSchema(schema: OpenApiSchema): readonly RuleDefinition[] {
  return (schema['x-kubernetes-validations'] ?? []) as readonly RuleDefinition[]; // checked when the CRD was written
}

export interface CompiledRule {
  readonly definition: RuleDefinition;
  readonly program: CelProgram;
  /** The compiled `messageExpression`, if there is one. */
  readonly message?: CelProgram;
  /** The rule uses `oldSelf`, so it runs only on updates, unless `oldSelf` is optional. */
  readonly isTransition: boolean;
}

/** Compiles a validation rule. Throws `CelCompileError` if it is invalid. */
export function compileRule(definition: RuleDefinition, self: CelType): CompiledRule {
  const variables = variablesOf(definition, self);
  const program = compileCel(definition.rule, variables, { wanted: celTypes.bool });
  const { messageExpression } = definition;
  const message =
    messageExpression === undefined ? undefined : compileMessage(messageExpression, definition, self);
  return {
    definition,
    program,
    ...(message === undefined ? {} : { message }),
    isTransition: program.mentions.has('oldSelf'),
  };
}

export function compileMessage(expression: string, definition: RuleDefinition, self: CelType): CelProgram {
  return compileCel(expression, variablesOf(definition, self), { wanted: celTypes.string });
}

function variablesOf({ optionalOldSelf }: RuleDefinition, self: CelType): Variables {
  return new Map([
    ['self', self],
    ['oldSelf', optionalOldSelf === true ? optionalOf(self) : self],
  ]);
}
