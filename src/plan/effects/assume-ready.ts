import { isDeepStrictEqual } from 'node:util';
import { withoutWitnesses } from '../../api/cluster/witness.ts';
import { isTrue } from '../../api/conditions.ts';
import type { Image } from '../../api/generated/image.ts';
import type { Network } from '../../api/generated/network.ts';
import { images, members, networks, storagePools } from '../../api/generated/resources.ts';
import { membersWithImage } from '../../api/image/image-source.ts';
import { buildAllocationDeps } from '../../controllers/network.ts';
import { isDeleting } from '../../reconcilers/finalizers.ts';
import { allocateSubnets } from '../../reconcilers/network/allocation.ts';
import type { Scenario } from '../scenario.ts';

/** A placeholder for the digest of a file that has not been fetched. It differs from the image digest of every disk. */
const unknownDigest = 'sha256:unknown';

/** Gives new pools, networks and images the status that they get if every member succeeds with them. */
export function assumeReady(scenario: Scenario): void {
  const listNames = (): readonly string[] =>
    withoutWitnesses(scenario.before.list(members)).map(({ metadata }) => metadata.name);
  const listParts = () => listNames().map((name) => ({ name, state: 'Created' as const }));
  for (const { before, after } of scenario.listTransitions(storagePools))
    if (before === undefined && after !== undefined)
      scenario.put(storagePools, { ...after, status: { members: listParts() } });
  for (const { before, after } of scenario.listTransitions(networks))
    if (before === undefined && after !== undefined)
      scenario.put(networks, { ...after, status: { members: listParts() } });
  assumeSubnets(scenario);
  for (const { before, after } of scenario.listTransitions(images)) {
    if (after === undefined || isDeepStrictEqual(before && readOrigin(before), readOrigin(after))) continue;
    const digest = after.spec.digest ?? unknownDigest;
    const holders = listNames().map((name) => ({ name, state: 'Ready' as const }));
    scenario.put(images, { ...after, status: { ...after.status, digest, members: holders } });
  }
}

/** Gives an existing image that is still being imported the status that it gets if the import succeeds. */
export function assumeImported(image: Image): Image {
  if (membersWithImage(image).length > 0 || isTrue(image.status, 'Stalled')) return image;
  return { ...image, status: { ...image.status, members: [{ name: '', state: 'Ready' }] } };
}

function readOrigin({ spec: { source, digest, refresh } }: Image): object {
  return { source, digest, refresh };
}

/** Gives written networks the subnets that their controller would allocate, or records why it would not. */
function assumeSubnets(scenario: Scenario): void {
  const written = scenario
    .listTransitions(networks)
    .flatMap(({ before, after }) =>
      after === undefined || isDeepStrictEqual(before && readAddressing(before), readAddressing(after))
        ? []
        : after,
    );
  // A network may be waiting for a subnet that a later network in the plan releases.
  const waiting = written.filter((network) => allocate(scenario, network) !== undefined);
  for (const network of waiting) {
    const message = allocate(scenario, network);
    if (message !== undefined) scenario.note(network, { type: 'Blocked', message });
  }
}

/** Returns the obstacle, if there is one. */
function allocate(scenario: Scenario, network: Network): string | undefined {
  const view = scenario.viewAfter();
  const draft = { ...network, status: { ...network.status } };
  const deps = buildAllocationDeps({
    networks: { list: () => view.list(networks).filter(({ metadata }) => !isDeleting(metadata)) },
    members: { list: () => view.list(members) },
  });
  const outcome = allocateSubnets(draft, deps);
  scenario.put(networks, draft);
  return outcome.kind === 'settled' ? undefined : outcome.message;
}

function readAddressing({ spec: { ipv4, ipv6, uplink } }: Network): object {
  return { ipv4, ipv6, uplink };
}
