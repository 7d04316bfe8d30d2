import { sha256Hex } from '../../base/sha256-hex.ts';
import type { ExpectationGroup } from '../drift/expectation.ts';
import { keptStateOf } from '../drift/kept-state.ts';
import type { CommandRunner } from '../exec/command.ts';
import type { NetworkRef } from './driver.ts';

/** Keeps these expectations under the key, in the network's name. `salt` covers what neither their names nor their fixes show. */
export function keepForNetwork(
  commands: CommandRunner,
  key: string,
  { name }: Pick<NetworkRef, 'name'>,
  groups: readonly ExpectationGroup[],
  salt = '',
): void {
  const version = sha256Hex(salt + JSON.stringify(groups));
  keptStateOf(commands).keep(key, { owner: { kind: 'Network', name }, groups, version });
}
