import { setTimeout as sleep } from 'node:timers/promises';
import { defineAction } from '../history/action.ts';

/** Two hosts and a witness. Later steps still name it as a target, and have to be refused. */
export const addWitness = defineAction({
  weight: 0,
  firstInOneOf: 4,
  choose: (random) => ({ member: random.pick(['n2', 'n3']) }),
  async perform({ member }, run) {
    const { outcome, output } = await run.muster(`cluster role add ${member} witness`);
    if (outcome !== 'succeeded')
      run.report(4, 'witness', `${member} did not become a witness: ${output.trim()}`);
    await sleep(5_000);
  },
});
