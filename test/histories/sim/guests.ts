// What the guests of simulated machines do and see.
import path from 'node:path';

import type { Instance } from '../../../src/api/generated/instance.ts';
import type { RuntimeSpec } from '../../../src/hostagent/instance/driver.ts';
import { volumeIdOf } from '../../../src/hostagent/shared/volume-id.ts';
import { grantedPath } from '../scene.ts';
import type { Guest, Mount } from '../world.ts';
import type { Machine } from './machine.ts';

interface Running {
  readonly machine: Machine;
  readonly spec: RuntimeSpec;
}

function listRunning(machines: readonly Machine[]): readonly Running[] {
  return machines.flatMap((machine) => machine.kernel.listRunning().map((spec) => ({ machine, spec })));
}

export function listGuests(machines: readonly Machine[]): readonly Guest[] {
  return listRunning(machines).map(({ machine, spec }) => ({
    member: machine.name,
    name: spec.name.replace(/^[^_]+_/, ''),
    mounts: machine.kernel.listMounts(spec),
  }));
}

export function listDefined(machines: readonly Machine[]): readonly string[] {
  return machines.flatMap(({ name, kernel: { state } }) => [
    ...[...state.instances.keys()].map((instance) => `${name}: ${instance}`),
    ...[...state.networks.values()].flatMap(({ hosts }) =>
      Object.values(hosts).map(({ owner }) => `${name}: the address of _${owner?.instance}`),
    ),
  ]);
}

/** Guarantee 2. A disk's name on a host is the same on all of them, and containers on one member may share a volume. */
export function findDoubles(machines: readonly Machine[]): readonly string[] {
  const uses = listGuests(machines).flatMap(({ member, name, mounts }) =>
    [...mounts]
      .filter(([at]) => at !== grantedPath)
      .map(([, directory]) => ({ member, name, disk: path.basename(path.dirname(directory)) })),
  );
  return [...Map.groupBy(uses, ({ disk }) => disk)]
    .filter(([, users]) => new Set(users.map(({ member }) => member)).size > 1)
    .map(
      ([disk, users]) =>
        `${disk} is written by ${users.map(({ name, member }) => `${name} on ${member}`).join(' and ')}`,
    );
}

export function append(
  machines: readonly Machine[],
  { instance, path: at, volume }: Mount,
  line: string,
): string | undefined {
  const guest = listRunning(machines).find(({ spec }) => spec.uid === instance.metadata.uid);
  const directory = guest?.machine.kernel.listMounts(guest.spec).get(at);
  if (directory === undefined || (volume !== undefined && !directory.includes(volumeIdOf(volume))))
    return undefined;
  if (guest?.machine.kernel.isFrozen(guest.spec) === true) return undefined;
  return guest?.machine.kernel.append(directory, line);
}

/** A connection may go to any target, so each must run. */
export function askForward(machines: readonly Machine[], from: Machine): boolean {
  const { targets = [] } = from.kernel.policies.get('net')?.forwards[0] ?? {};
  const nics = listRunning(machines).flatMap(({ machine, spec }) =>
    from.reaches(machine) ? spec.devices.map(({ id }) => id) : [],
  );
  return targets.length > 0 && targets.every(({ nic }) => nics.includes(nic));
}

export function isExposed(machines: readonly Machine[], { metadata }: Instance): boolean | undefined {
  const guest = listRunning(machines).find(({ spec }) => spec.uid === metadata.uid);
  const nic = guest?.spec.devices.find(({ type }) => type === 'nic');
  const { groups = [] } = guest?.machine.kernel.policies.get('net')?.acls ?? {};
  return nic && !groups.some(({ nics, ingress }) => nics.includes(nic.id) && ingress.length > 0);
}
