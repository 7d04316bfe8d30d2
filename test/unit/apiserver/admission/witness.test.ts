import assert from 'node:assert/strict';
import { referenceFields } from '../../../../src/api/generated/references.ts';
import { workloadFields } from '../../../../src/apiserver/admission/witness.ts';

/** What a user may ask of a witness. */
const allowed = [
  'BackupSchedule spec.member',
  'Cluster spec.upgradeHold.finish.withoutMembers.*',
  'FenceDevice spec.member',
  // The controller copies it from the instance.
  'NetworkPort spec.member',
];

describe('admission of references to a witness', () => {
  const all = Object.entries(referenceFields).flatMap(([kind, fields]) =>
    fields.filter(({ kinds }) => kinds.includes('Member')).map(({ path }) => `${kind} ${path.join('.')}`),
  );
  const refused = Object.entries(workloadFields).flatMap(([kind, paths]) =>
    paths.map((path) => `${kind} ${path}`),
  );

  it('decides for each field of a spec that names a member whether it may name a witness', () => {
    assert.deepEqual(
      all.filter((field) => field.includes(' spec.') && !refused.includes(field)).toSorted(),
      allowed,
    );
  });

  it('lists only existing schema fields as member references', () => {
    assert.deepEqual(
      refused.filter((field) => !all.includes(field)),
      [],
    );
  });
});
