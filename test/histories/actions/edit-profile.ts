import { profiles } from '../../../src/api/generated/resources.ts';
import { defineAction } from '../history/action.ts';

export const editProfile = defineAction({
  weight: 2,
  choose: (random) => ({ isGuarded: random.next() < 0.7, memory: `${random.pick([64, 96, 128])}Mi` }),
  perform({ isGuarded, memory }, run) {
    const spec = {
      resources: { memory },
      devices: { eth0: { nic: { acls: isGuarded ? ['guard'] : null } } },
    };
    return run.patch(profiles, 'default', { spec }, (one) => one.spec.resources?.memory === memory);
  },
});
