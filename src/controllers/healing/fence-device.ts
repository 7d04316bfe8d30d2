import { isDeepStrictEqual } from 'node:util';
import type { FenceDevice } from '../../api/generated/fence-device.ts';
import { fenceDevices as resource } from '../../api/generated/resources.ts';
import { keyOf } from '../../api/resource.ts';
import { confirmed, listAnswering, type ConfirmedDeps } from '../../reconcilers/healing/fence-device.ts';
import { periodicKeys } from '../../runtime/key-stream.ts';
import { createController, type Controller, type ControllerTools } from '../controller.ts';
import { silentMs } from '../views/database-view.ts';
import { onAvailability, onChange } from '../views/wakers.ts';
import type { World } from '../views/world.ts';
import type { FenceAgents } from './fence-agents.ts';

const tryEveryMs = 10 * 60_000;
// How long to wait for a link's probes. Its members are probed every 10 s, and have 8 s to respond.
const probesMs = 25_000;

export function createFenceDeviceController(
  { informers, database }: World,
  { readPower }: FenceAgents,
  tools: ControllerTools,
): Controller {
  const { fenceDevices, links, members } = informers;
  const deps: ConfirmedDeps = {
    readPower,
    getMember: (name) => members.get(name),
    getLink: (name) => links.get(name),
    listDevices: () => fenceDevices.list(),
    awaitProbes: (signal) => tools.clock.sleep(probesMs, signal),
    isAlive(member) {
      const { isHeard, ms } = database.silenceOf(member);
      return isHeard && ms <= silentMs;
    },
  };
  return createController<FenceDevice, ConfirmedDeps>(
    {
      resource,
      informer: fenceDevices,
      statusSteps: [confirmed],
      depsFor: () => deps,
      alsoOn: [
        onAvailability(informers, fenceDevices, tools.clock, ({ spec }, { key }) => spec.member === key),
        onChange(links, fenceDevices, tools.clock, {
          when: ({ before, after }) => listAnswering(before).join() !== listAnswering(after).join(),
          concerns: ({ spec }, { key }) => spec.remote?.cluster === key,
        }),
        onChange(fenceDevices, fenceDevices, tools.clock, {
          when: ({ before, after }) => !isDeepStrictEqual(before?.spec, after?.spec),
          concerns: ({ spec: { group } }, { before, after }) =>
            group !== undefined && [before?.spec.group, after?.spec.group].includes(group),
        }),
        periodicKeys(() => fenceDevices.list().map(keyOf), tryEveryMs, tools.clock),
      ],
    },
    tools,
  );
}
