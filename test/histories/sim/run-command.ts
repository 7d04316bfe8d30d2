import { readFileSync } from 'node:fs';

import type { CommandRunner } from '../../../src/hostagent/exec/command.ts';
import { HostError } from '../../../src/hostagent/exec/host-error.ts';
import { diskProgram } from '../../../src/hostagent/exec/disk-program.ts';
import { unpackFiles } from '../../../src/hostagent/storage/sim/sim-storage-driver.ts';

/** Answers the few commands that a member runs outside its drivers: for its addresses, a path, and the contents of an image. */
export const commands: CommandRunner = {
  run: ({ program, args }) =>
    Promise.try(() => {
      if (program === 'ip') return '[]';
      if (program === diskProgram && args[0] === 'resolve') return args[2] ?? '';
      const image = args.find((word) => word.includes('/images/'))?.replace('--file=', '');
      if (image === undefined)
        throw new HostError('NotFound', `running ${program}: a simulated host does not have it`);
      const files = unpackFiles(readFileSync(image));
      if (args.includes('metadata.yaml')) return files.get('metadata.yaml') ?? '';
      return files.has('rootfs/init') ? 'container' : 'metadata';
    }),
};
