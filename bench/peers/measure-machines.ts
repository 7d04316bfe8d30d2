import path from 'node:path';

import { buildBusyboxMachine } from '../../scripts/build-machine-image.ts';
import { takeTurns } from '../kit/take-turns.ts';
import { discard, namesOf, time } from '../systems/system.ts';
import type { Row, Trial } from './peer.ts';

/** Of the systems that have KVM: an emulated CPU would be all that is measured. */
export async function measureMachines({ peers, launch, directory, isQuick }: Trial): Promise<readonly Row[]> {
  const hasKvm = await Promise.all(peers.map((peer) => peer.hasKvm()));
  const able = peers.filter((_, index) => hasKvm[index]);
  const place = { ...launch, image: 'guest', member: 'n1' };
  const file = path.join(directory, 'guest.qcow2');
  if (able.length > 0) await buildBusyboxMachine(file);
  for (const peer of able) await peer.addMachineImage(place.image, file);
  const answers = await takeTurns(able, namesOf('machine', isQuick ? 2 : 4), async (peer, name) => {
    const ms = await time(async () => {
      await peer.launchMachine(name, place);
      await peer.waitForAddress(name);
    });
    await discard(peer, [name]);
    return ms;
  });
  // The first one brings the image into the pool.
  const samples = peers.map((peer) => answers[able.indexOf(peer)]?.slice(1) ?? []);
  return [{ what: 'virtual machine until it has an address', unit: 'ms', samples }];
}
