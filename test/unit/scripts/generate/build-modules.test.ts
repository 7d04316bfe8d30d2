import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';

import { buildMarksModule, parseMarks } from '../../../../scripts/generate/build-marks.ts';
import { buildModules, findStaleModules, readKinds } from '../../../../scripts/generate/build-modules.ts';
import { buildOwnWritesModule, parseOwnWrites } from '../../../../scripts/generate/build-own-writes.ts';
import {
  buildReferencesModule,
  listReferenceFields,
} from '../../../../scripts/generate/build-references-module.ts';
import { buildRemovalRulesModule } from '../../../../scripts/generate/build-removal-rules-module.ts';
import type { KindDefinition, Schema } from '../../../../scripts/generate/kind-definition.ts';
import { root } from '../../../../scripts/root.ts';

describe('scripts/generate', () => {
  it('finds the generated types up to date with the CRDs', async () => {
    const kinds = await readKinds(join(root, 'crds'));
    const marks = parseMarks(await readFile(join(root, 'src/api/marks/marks.yaml'), 'utf8'));
    const modules = await buildModules(kinds);
    modules.set('marks.ts', buildMarksModule(marks)).set('references.ts', buildReferencesModule(kinds));
    const ownWrites = parseOwnWrites(
      await readFile(join(root, 'src/api/declared/writes.yaml'), 'utf8'),
      listReferenceFields(kinds),
    );
    modules.set('removal-rules.ts', buildRemovalRulesModule(kinds));
    modules.set('own-writes.ts', buildOwnWritesModule(ownWrites));
    assert.deepEqual(await findStaleModules(modules, join(root, 'src/api/generated')), []);
  }).timeout(60_000);

  it('names nested types after their place', async () => {
    const text = await generate({
      spec: object({
        size: { type: 'integer', enum: [3, 5], default: 3, description: 'How big.' },
        kind: { type: 'string', enum: ['a', 'b'] },
        parts: { type: 'array', items: object({ address: { type: 'string' } }) },
        labels: { type: 'object', additionalProperties: { type: 'string', description: 'A value.' } },
      }),
      status: object({
        parts: { type: 'array', items: object({ state: { type: 'string' } }) },
        conditions: { type: 'array', items: object({ type: { type: 'string' } }) },
      }),
    });
    assert.equal(
      text,
      `// generated from crds/tool.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

export interface Tool {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec?: ToolSpec | undefined;
  status?: ToolStatus | undefined;
}
export interface ToolSpec {
  /**
   * How big.
   */
  size?: number | undefined;
  kind?: ('a' | 'b') | undefined;
  parts?: ToolPart[] | undefined;
  labels?:
    | {
        [k: string]: string;
      }
    | undefined;
}
export interface ToolPart {
  address?: string | undefined;
}
export interface ToolStatus {
  parts?: ToolStatusPart[] | undefined;
  conditions?: Condition[] | undefined;
}
export interface ToolStatusPart {
  state?: string | undefined;
}
`,
    );
  }).timeout(60_000);

  it('reports what is stale, missing and left over', async () => {
    const generated = join(root, 'src/api/generated');
    const kinds = (await readKinds(join(root, 'crds'))).filter(({ crd }) => crd.spec.names.kind === 'Image');
    const modules = new Map([...(await buildModules(kinds)), ['tool.ts', '']]);
    const problems = await findStaleModules(modules, generated);
    assert.deepEqual(
      ['network.ts has no kind any more', 'resources.ts is stale', 'tool.ts is missing'].map((problem) =>
        problems.includes(problem),
      ),
      [true, true, true],
    );
  }).timeout(60_000);
});

async function generate(properties: Record<string, Schema>): Promise<string | undefined> {
  const names = { kind: 'Tool', plural: 'tools' };
  const versions = [{ name: 'v1', schema: { openAPIV3Schema: { type: 'object', properties } } }];
  const definition: KindDefinition = {
    file: 'crds/tool.yaml',
    crd: { spec: { group: 'example.org', names, scope: 'Cluster', versions } },
  };
  return (await buildModules([definition])).get('tool.ts');
}

function object(properties: Record<string, Schema>): Schema {
  return { type: 'object', properties };
}
