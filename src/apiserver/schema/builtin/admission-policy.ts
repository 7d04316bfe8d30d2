import {
  admissionGroup,
  admissionPolicies,
  admissionPolicyBindings,
  type AdmissionPolicy,
  type AdmissionPolicyBinding,
} from '../../../api/access/admission-policy.ts';
import { checkBinding, checkPolicy } from '../../policies/check-policy.ts';
import type { OpenApiSchema } from '../open-api-schema.ts';
import type { ServedKind } from '../served-kind.ts';
import { builtInKind } from './built-in-kind.ts';
import { asAtomic, field, labelSelectorSchema, resourceSchema } from './schema-parts.ts';

const maxEntries = 64;
const maxExpressionLength = 16 * 1024;

function oneOf(description: string, values: readonly string[], fallback?: string): OpenApiSchema {
  return {
    ...field.text(description),
    enum: [...values],
    ...(fallback !== undefined && { default: fallback }),
  };
}

function expression(description: string): OpenApiSchema {
  return { ...field.text(description), minLength: 1, maxLength: maxExpressionLength };
}

function limited(schema: OpenApiSchema): OpenApiSchema {
  return { ...schema, maxItems: maxEntries };
}

const ruleSchema = asAtomic(
  field.object('Selects writes.', {
    'operations!': field.texts('CREATE, UPDATE, DELETE or *.'),
    'apiGroups!': field.texts('API groups, or *.'),
    'apiVersions!': field.texts('API versions, or *.'),
    'resources!': field.texts('Resources, or *. A rule also covers the subresources state and scale.'),
    resourceNames: field.texts('Names of objects. Empty for all.'),
    scope: oneOf('Whether the resource is namespaced.', ['Cluster', 'Namespaced', '*'], '*'),
  }),
);

function matchSchema(description: string): OpenApiSchema {
  return asAtomic(
    field.object(description, {
      namespaceSelector: { ...labelSelectorSchema, default: {} },
      objectSelector: { ...labelSelectorSchema, default: {} },
      resourceRules: limited(field.list('A write must match one of these rules.', ruleSchema)),
      excludeResourceRules: limited(field.list('A write must match none of these rules.', ruleSchema)),
      matchPolicy: oneOf(
        'Whether other versions of a resource match too.',
        ['Equivalent', 'Exact'],
        'Equivalent',
      ),
    }),
  );
}

function namedExpressions(description: string, ofOne: string): OpenApiSchema {
  const item = field.object('A named expression.', {
    'name!': { ...field.text('Unique in the list.'), minLength: 1, maxLength: 317 },
    'expression!': expression(ofOne),
  });
  return limited(field.keyedList(description, item, 'name'));
}

const policySchema = resourceSchema('Rules in CEL that writes must meet. A binding puts them into effect.', {
  'spec!': field.object('The rules.', {
    'matchConstraints!': matchSchema('The writes that the policy can apply to.'),
    paramKind: asAtomic(
      field.object('The kind of the objects that a binding passes as params.', {
        'apiVersion!': field.text('Its group and version.'),
        'kind!': field.text('Its name.'),
      }),
    ),
    matchConditions: namedExpressions('The policy applies only if all are true.', 'A condition in CEL.'),
    variables: namedExpressions(
      'Values for later expressions, evaluated when first used.',
      'The value in CEL.',
    ),
    validations: limited(
      field.list(
        'All must be true.',
        field.object('One rule.', {
          'expression!': expression(
            'The rule in CEL. An Instance in object and oldObject has its profiles applied.',
          ),
          message: { ...field.text('The message of a failure, on one line.'), maxLength: 5 * 1024 },
          messageExpression: {
            ...expression('The message in CEL. If it fails, message is used.'),
            minLength: 0,
          },
          reason: oneOf('The reason of a denial; Invalid by default.', [
            'Forbidden',
            'Invalid',
            'RequestEntityTooLarge',
            'Unauthorized',
          ]),
        }),
      ),
    ),
    auditAnnotations: limited(
      field.list(
        'Values for the audit log.',
        field.object('One annotation.', {
          'key!': { ...field.text("Follows the policy's name and a slash."), minLength: 1, maxLength: 63 },
          'valueExpression!': expression('A string or null in CEL.'),
        }),
      ),
    ),
    failurePolicy: oneOf('Whether an error counts as a failure.', ['Fail', 'Ignore'], 'Fail'),
  }),
  // Manifests that come from Kubernetes have it.
  status: field.any('Always absent: expressions are not checked against the schemas of the kinds.'),
});

const bindingSchema = resourceSchema('Puts a ValidatingAdmissionPolicy into effect.', {
  'spec!': field.object('The binding.', {
    'policyName!': {
      ...field.text('The policy. The binding has no effect while it is missing.'),
      minLength: 1,
    },
    'validationActions!': {
      ...field.list('What a failure causes.', oneOf('One action.', ['Audit', 'Deny', 'Warn'])),
      minItems: 1,
      'x-kubernetes-list-type': 'set',
    },
    matchResources: matchSchema("Narrows the policy's constraints."),
    paramRef: asAtomic(
      field.object('The parameters. The policy runs once for each object that is found.', {
        name: field.text('One object.'),
        selector: labelSelectorSchema,
        namespace: field.text('Their namespace; by default that of the written object.'),
        'parameterNotFoundAction!': oneOf('What happens if there is none.', ['Allow', 'Deny']),
      }),
    ),
  }),
});

const common = {
  group: admissionGroup,
  namespaced: false,
  hasGeneration: true,
  categories: ['api-extensions'],
};

export const admissionPolicyKinds: readonly ServedKind[] = [
  builtInKind({
    ...common,
    kind: admissionPolicies.kind,
    plural: admissionPolicies.plural,
    schema: policySchema,
    prepare: ({ status: _status, ...object }) => object,
    validateMore: (object) => checkPolicy((object as unknown as AdmissionPolicy).spec), // it has passed the schema
  }),
  builtInKind({
    ...common,
    kind: admissionPolicyBindings.kind,
    schema: bindingSchema,
    validateMore: (object) => checkBinding((object as unknown as AdmissionPolicyBinding).spec), // it has passed the schema
  }),
];
