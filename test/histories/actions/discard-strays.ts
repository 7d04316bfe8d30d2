import * as kinds from '../../../src/api/generated/resources.ts';
import { defineAction } from '../history/action.ts';

export const discardStrays = defineAction({
  weight: 1,
  choose: () => ({}),
  async perform(_args, run) {
    for (const { metadata, status } of run.observer.list(kinds.members))
      for (const { id } of [...(status?.strays ?? []), ...(status?.strayVolumes ?? [])])
        await run.muster(`stray discard ${id} --member ${metadata.name} --yes`);
  },
});
