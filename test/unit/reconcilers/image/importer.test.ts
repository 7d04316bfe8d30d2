import assert from 'node:assert/strict';
import type { Image } from '../../../../src/api/generated/image.ts';
import { chooseImportMemberStep } from '../../../../src/reconcilers/image/importer.ts';
import { buildImage, runStep } from '../../../support/build-objects.ts';

describe('reconcilers/image/importer', () => {
  const remote = { remote: 'images', alias: 'debian/13' };
  const cases: readonly {
    readonly name: string;
    readonly source?: Image['spec']['source'];
    readonly status?: Image['status'];
    readonly online?: readonly string[];
    readonly want: string | undefined;
  }[] = [
    { name: 'chooses one that is online', online: ['b'], want: 'b' },
    { name: 'stays with its choice', status: { importer: 'a' }, online: ['a', 'b', 'c'], want: 'a' },
    { name: 'chooses another one while that is away', status: { importer: 'a' }, online: ['b'], want: 'b' },
    {
      name: 'leaves it at that once a member has the image',
      status: { importer: 'a', members: [{ name: 'a', state: 'Ready' }] },
      online: ['b'],
      want: 'a',
    },
    {
      name: 'has no choice with a file',
      source: { file: 'a.tar', member: 'a' },
      status: { importer: 'b' },
      want: undefined,
    },
    { name: 'follows a snapshot to its member', source: { snapshot: 'web.taken' }, online: ['a'], want: 'c' },
    {
      name: 'waits until a snapshot is taken',
      source: { snapshot: 'web.next' },
      status: { importer: 'a' },
      want: undefined,
    },
    { name: "chooses none outside the Restriction's groups", online: ['outside'], want: undefined },
    { name: 'waits while nobody is online', online: [], want: undefined },
  ];
  for (const { name, source = remote, status = {}, online = ['a'], want } of cases) {
    it(name, async () => {
      const image = buildImage('debian', { spec: { source }, status: { ...status } });
      await runStep(chooseImportMemberStep, image, {
        listOnlineMembers: () => online,
        isMemberAllowed: (member) => member !== 'outside',
        memberOfSnapshot: (snapshot) => (snapshot === 'web.taken' ? 'c' : undefined),
      });
      assert.equal(image.status.importer, want);
    });
  }
});
