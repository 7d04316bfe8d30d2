import { sha256Hex } from '../../base/sha256-hex.ts';
import type { ExpectationGroup } from '../drift/expectation.ts';
import { enforcedHostStateOf } from '../drift/enforced-host-state.ts';
import type { CommandRunner } from '../exec/command.ts';
import type { NetworkRef } from './driver.ts';

/** Keeps these expectations under the key, in the network's name. */
export function enforceNetworkExpectations(
  commands: CommandRunner,
  key: string,
  { name }: Pick<NetworkRef, 'name'>,
  groups: readonly ExpectationGroup[],
  version = sha256Hex(JSON.stringify(groups)),
): void {
  enforcedHostStateOf(commands).keep(key, { owner: { kind: 'Network', name }, groups, version });
}
