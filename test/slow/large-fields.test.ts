import { startLimitsMember, type LimitsMember } from '../support/limits/limits-member.ts';
import { listLongValues } from '../support/limits/lxd-cases.ts';
import { listSchemaCases } from '../support/limits/schema-cases.ts';

describe('limits: no large field blocks a member', function () {
  this.timeout(900_000);
  let member: LimitsMember;

  before(async () => {
    member = await startLimitsMember();
    for (const kind of ['networks', 'profiles'])
      await member.lxd.call('POST', `/1.0/${kind}`, { name: 'one' });
  });
  after(() => member[Symbol.asyncDispose]());

  for (const [resource, cases] of listSchemaCases())
    it(`in ${resource}`, async () => {
      for (const { name, build } of cases) await member.send(name, build());
    });

  for (const owner of ['network', 'profile'] as const)
    it(`in the keys of LXD's ${owner}s`, async () => {
      for (const [name, build] of Object.entries(listLongValues(owner)))
        await member.send(name, { method: 'PATCH', path: `/1.0/${owner}s/one`, body: build() });
    });
});
