import assert from 'node:assert/strict';
import { referenceFields } from '../../../../src/api/generated/references.ts';
import { members } from '../../../../src/api/generated/resources.ts';
import { musterGroup } from '../../../../src/api/meta.ts';
import { admitWitnessRole, workloadFields } from '../../../../src/apiserver/admission/witness.ts';
import { prefixOf } from '../../../../src/apiserver/registry/storage-key.ts';
import { planEvacuationCleanup } from '../../../../src/reconcilers/maintenance/return.ts';
import { buildInstance, buildMember } from '../../../support/build-objects.ts';
import { storeObjects } from '../../../support/references.ts';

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

describe('admission of the witness role after an evacuation', () => {
  const joined = (name: string, spec: object = {}) => ({ ...buildMember(name), spec, status: { id: name } });
  const away = { ...buildInstance('web'), status: { member: 'n1', evacuation: { from: 'n3' } } };
  const addRole = (spec: object, instance: object = away) => {
    const stored = joined('n3', spec);
    const kind = { served: { ...members, group: musterGroup }, prefix: prefixOf(members) };
    const request = {
      kind,
      place: { name: 'n3' },
      stored,
      object: joined('n3', { ...spec, roles: ['witness'] }),
    };
    admitWitnessRole(request, { store: storeObjects([joined('n1'), stored, instance]) });
  };

  it('suggests to skip the return of the instances, and accepts the role afterwards', () => {
    assert.throws(() => addRole({ evacuated: true }), /"muster cluster restore n3 --action skip"/);
    assert.throws(() => addRole({}), /"muster cluster restore n3 --action skip"/);
    assert.doesNotThrow(() => addRole({ evacuation: { skipReturn: true } }));
  });

  it('does not suggest that for an instance that is still there', () => {
    const left = { ...away, status: { ...away.status, member: 'n3' } };
    assert.throws(
      () => addRole({ evacuation: { skipReturn: true } }, left),
      /\(status.member\); move, change or delete that first$/,
    );
  });

  it('forgets that an instance came from the witness', () => {
    const clean = (roles: readonly string[]) =>
      planEvacuationCleanup(away, { getMember: (name) => joined(name, name === 'n3' ? { roles } : {}) });
    assert.deepEqual([clean([]), clean(['witness'])], [undefined, { evacuation: undefined }]);
  });
});
