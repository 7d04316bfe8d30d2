import assert from 'node:assert/strict';
import { renameMemberIn } from '../../../../src/membership/renaming/rename-references.ts';

const name = { from: 'n1', to: 'west-1' };
const build = (kind: string, fields: object) => ({
  apiVersion: 'muster.dev/v1alpha1',
  kind,
  metadata: { name: 'n1' },
  ...fields,
});

describe('renameMemberIn', () => {
  const cases = [
    { kind: 'TrashItem', given: { spec: { member: 'n1' } }, want: { spec: { member: 'west-1' } } },
    {
      kind: 'Instance',
      given: {
        spec: { image: 'n1', placement: { member: 'n1' } },
        status: { member: 'n1', state: 'Running' },
      },
      want: {
        spec: { image: 'n1', placement: { member: 'west-1' } },
        status: { member: 'west-1', state: 'Running' },
      },
    },
    {
      kind: 'Image',
      given: {
        spec: { source: { file: 'n1', member: 'n1' } },
        status: { wantedMembers: ['n0', 'n1'], members: [{ name: 'n0' }, { name: 'n1', state: 'Ready' }] },
      },
      want: {
        spec: { source: { file: 'n1', member: 'west-1' } },
        status: {
          wantedMembers: ['n0', 'west-1'],
          members: [{ name: 'n0' }, { name: 'west-1', state: 'Ready' }],
        },
      },
    },
  ];
  for (const { kind, given, want } of cases) {
    it(`renames every place of an ${kind} that names a member, and its name in none`, () => {
      assert.deepEqual(renameMemberIn(build(kind, given), name), build(kind, want));
    });
  }

  it('renames in one part alone', () => {
    const instance = build('Instance', { spec: { placement: { member: 'n1' } }, status: { member: 'n1' } });
    const want = build('Instance', { spec: { placement: { member: 'n1' } }, status: { member: 'west-1' } });
    assert.deepEqual(renameMemberIn(instance, name, 'status.'), want);
  });

  const others = [
    build('Instance', { spec: { image: 'n1' } }),
    build('Network', { spec: { members: [{ name: 'n11' }] } }),
    build('Profile', { spec: { member: 'n1' } }),
    build('Instance', { spec: { placement: null }, status: 'n1' }),
  ];
  for (const object of others) {
    it(`leaves ${JSON.stringify(object)} as it is`, () => {
      assert.equal(renameMemberIn(object, name), object);
    });
  }
});
