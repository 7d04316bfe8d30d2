import assert from 'node:assert/strict';
import type { PoolSettings } from '../../../src/hostagent/storage/driver.ts';
import type { KilledWorld } from '../contracts/killed-member.ts';
import { uidOf, type GuestHost } from './guest-host.ts';

interface Backend {
  readonly driver: 'lvm' | 'zfs';
  /** The commands to cut at. Mounting, formatting and unpacking are cut off without emulation, by test/long/storage/killed-storage-steps.test.ts. */
  readonly changes: RegExp;
  /** Gets the command that lists the directories of the pools. */
  readonly takeStock: (listDirectories: string) => string;
}

/** Answers how to open a pool of that name, in a file. */
export function describeKilledWorlds(guest: GuestHost, { driver, changes, takeStock }: Backend) {
  return (name: string, settings: PoolSettings = {}) =>
    (): KilledWorld => {
      const { commands, places } = guest.host;
      return {
        commands,
        openDriver: async (cut) =>
          (await guest.reopen(cut)).storage[driver] ?? assert.fail(`there is no driver ${driver}`),
        pool: {
          name,
          uid: uidOf(name),
          source: `${places.pools}/${name}.img`,
          settings: { volumeSize: '48MiB', ...settings },
        },
        isStep: (line) => changes.test(line),
        image: guest.smallImage,
        takeStock: () => takeStock(`find ${places.pools} -maxdepth 3 | sort`),
      };
    };
}
