import { isDeepStrictEqual } from 'node:util';
import type { FenceDevice } from '../../api/generated/fence-device.ts';
import { fenceDevices as resource } from '../../api/generated/resources.ts';
import { keyOf } from '../../api/resource.ts';
import {
  testFenceDeviceStep,
  listActiveLinkMembers,
  type TestFenceDeviceDeps,
} from '../../reconcilers/healing/fence-device.ts';
import { periodicKeys } from '../../runtime/key-stream.ts';
import { createController, type Controller, type ControllerTools } from '../controller.ts';
import { memberSilenceThresholdMs } from '../views/database-view.ts';
import { enqueueOnMemberAvailability, enqueueOnChange } from '../views/wakers.ts';
import type { ClusterView } from '../views/cluster-view.ts';
import type { FenceAgents } from './fence-agents.ts';

const tryEveryMs = 10 * 60_000;
// How long to wait for a link's probes. Its members are probed every 10 s, and have 8 s to respond.
const probesMs = 25_000;

export function createFenceDeviceController(
  { informers, database }: ClusterView,
  { readPower }: FenceAgents,
  tools: ControllerTools,
): Controller {
  const { fenceDevices, links, members } = informers;
  const deps: TestFenceDeviceDeps = {
    readPower,
    getMember: (name) => members.get(name),
    getLink: (name) => links.get(name),
    listDevices: () => fenceDevices.list(),
    awaitProbes: (signal) => tools.clock.sleep(probesMs, signal),
    isAlive(member) {
      const { isHeard, ms } = database.silenceOf(member);
      return isHeard && ms <= memberSilenceThresholdMs;
    },
  };
  return createController<FenceDevice, TestFenceDeviceDeps>(
    {
      resource,
      informer: fenceDevices,
      statusSteps: [testFenceDeviceStep],
      depsFor: () => deps,
      alsoOn: [
        enqueueOnMemberAvailability(
          informers,
          fenceDevices,
          tools.clock,
          ({ spec }, { key }) => spec.member === key,
        ),
        enqueueOnChange(links, fenceDevices, tools.clock, {
          when: ({ before, after }) =>
            listActiveLinkMembers(before).join() !== listActiveLinkMembers(after).join(),
          concerns: ({ spec }, { key }) => spec.remote?.cluster === key,
        }),
        enqueueOnChange(fenceDevices, fenceDevices, tools.clock, {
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
