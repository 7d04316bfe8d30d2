import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import path from 'node:path';

import { root } from '../../../scripts/root.ts';
import type { OperationSpec } from '../../../src/api/generated/operation.ts';
import { instances, operations } from '../../../src/api/generated/resources.ts';
import type { EffectType } from '../../../src/api/plan.ts';
import {
  findSeverity,
  listConsequences,
  withRequestedErasures,
  type Effects,
} from '../../../web/model/effects.ts';
import { toCreate, toPatch, toPlanChange } from '../../../web/model/writes.ts';
import { buildInstance } from '../../support/build-objects.ts';

const directory = path.join(root, 'web');
const listUsers = (pattern: RegExp): readonly string[] =>
  globSync('**/*.{ts,tsx}', { cwd: directory })
    .filter((file) => pattern.test(readFileSync(path.join(directory, file), 'utf8')))
    .toSorted();

describe('web: the shared code path for API writes', () => {
  it('is the only one that writes objects, except for the reviews that are plans themselves', () => {
    assert.deepEqual(listUsers(/\bsendWrite\b|\* as \w+ from '.*\/write\.ts'/), [
      'api/write.ts',
      'objects/commit.tsx',
      'views/member/review.ts',
    ]);
  });

  it('is bypassed only by requests that the API cannot plan', () => {
    const others = {
      'api/plan.ts': 'the plan',
      'api/request.ts': 'sends what it is given',
      'api/rights.ts': 'a review of permissions',
      'api/session.ts': 'signing in and out',
      'api/write.ts': 'the path itself',
      'pages/account-page.tsx': 'ending a session',
      'views/access-views.tsx': 'a token',
      'views/disks/disk-actions.tsx': 'an import, which never overwrites',
      'views/instance/files.tsx': 'files in an instance',
      'views/send-image.ts': 'the content of a new image',
      'widgets/lazy.tsx': 'a read',
    };
    assert.deepEqual(
      listUsers(/\bmethod\b *[:,=]|\b(fetch|sendBeacon|upload)\(|XMLHttpRequest/),
      Object.keys(others),
    );
  });

  const effectsOf = (...rows: readonly (readonly EffectType[])[]): Effects => ({
    hidden: 0,
    types: new Set(rows.flat()),
    objects: rows.map((types, index) => ({
      apiVersion: 'v1',
      kind: 'Instance',
      name: `${index}`,
      effects: types.map((type) => ({ type, message: '' })),
    })),
  });

  it('requires stronger confirmation for more destructive changes, even if another write is refused', () => {
    const cases: readonly (readonly EffectType[])[] = [
      ['Change', 'NeedsRestart'],
      ['AtRisk'],
      ['Restart'],
      ['Refused', 'Erase'],
    ];
    assert.deepEqual(
      cases.map((types) => findSeverity(effectsOf(types))),
      ['none', 'disruption', 'disruption', 'erasure'],
    );
  });

  it('treats an overwrite, and a rebuild that the plan does not report, as erasures', () => {
    const harmOf = (spec: Omit<OperationSpec, 'of'>) => {
      const write = toCreate(operations, {
        metadata: { name: 'op' },
        spec: { ...spec, of: { kind: 'Instance', name: 'db' } },
      });
      return findSeverity(withRequestedErasures(effectsOf(), [write]));
    };
    const specs = [
      { action: 'Rebuild' },
      { action: 'RestoreBackup', overwrite: true },
      { action: 'RestoreBackup' },
    ] as const;
    assert.deepEqual(specs.map(harmOf), ['erasure', 'erasure', 'none']);
  });

  it('expands the removal of all annotations into the removal of each key for the plan', () => {
    const instance = buildInstance('db', { annotations: { a: 'b' } });
    const { object } = toPlanChange(toPatch(instances, instance, { metadata: { annotations: null } }));
    assert.deepEqual(object.metadata.annotations, { a: null });
  });

  it('shows erasures first, with one row for each object', () => {
    const rows = listConsequences(effectsOf(['Blocked'], ['Change'], ['Delete', 'Stop', 'Erase']));
    assert.deepEqual(
      rows.map(({ effects }) => effects.map(({ type }) => type).join()),
      ['Erase,Stop,Delete', 'Blocked'],
    );
  });
});
