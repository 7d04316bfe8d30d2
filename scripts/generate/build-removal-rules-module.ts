import { Ajv } from 'ajv';
import type { KindDefinition } from './kind-definition.ts';

/** `src/api/generated/removal-rules.ts`. Throws if a kind lacks `x-muster-removal`. The compiler checks which rules need `loss`. */
export function buildRemovalRulesModule(kinds: readonly KindDefinition[]): string {
  const isValid = new Ajv().compile({
    type: 'object',
    required: ['holds'],
    additionalProperties: false,
    properties: {
      holds: { enum: ['access', 'data', 'limit', 'nothing', 'request', 'state'] },
      loss: { type: 'string' },
    },
  });
  const entries = kinds.map(({ file, crd: { spec } }) => {
    const rule = spec.versions[0]?.schema.openAPIV3Schema['x-muster-removal'];
    if (!isValid(rule))
      throw new Error(`${file} needs a valid x-muster-removal; see "Add a kind" in CONTRIBUTING.md`);
    return `  ${spec.names.kind}: ${JSON.stringify(rule)},`;
  });
  return [
    '// generated from crds/; do not edit',
    "import type { RemovalRule } from '../removal/removal-rule.ts';\n",
    'export const removalRules: Readonly<Record<string, RemovalRule>> = {',
    ...entries,
    '};\n',
  ].join('\n');
}
