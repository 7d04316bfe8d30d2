import * as kinds from '../../../src/api/generated/resources.ts';
import { instances } from '../../../src/api/generated/resources.ts';
import { runEdit } from '../declared/run-edit.ts';
import { defineAction } from '../history/action.ts';
import { members } from '../world.ts';

export const evacuate = defineAction({
  weight: 3,
  isAlways: true,
  choose(random, { evacuated, hasOutage }) {
    // The member gives up its vote, so the quorum would be lost.
    if (hasOutage && evacuated.size === 0 && random.next() < 0.9) return undefined;
    // Otherwise most evacuations would be reversed before they end.
    if (evacuated.size > 0 && random.next() < 0.6) return undefined;
    const [member = random.pick(members)] = evacuated;
    const isReturning = evacuated.delete(member);
    if (!isReturning) evacuated.add(member);
    return { member, isReturning };
  },
  async perform({ member, isReturning }, run) {
    const running = run.observer
      .list(instances)
      .filter(({ status }) => status?.member === member && status.state === 'Running');
    const { outcome, text } = await runEdit(
      run,
      `cluster ${isReturning ? 'restore' : 'evacuate'} ${member} --yes`,
      {
        resource: kinds.members,
        name: member,
        patch: { spec: { evacuated: !isReturning } },
        isLasting: !isReturning,
      },
      {
        resource: kinds.members,
        name: member,
        isDone: (one) => one?.status?.state === (isReturning ? 'Online' : 'Evacuated'),
      },
    );
    // maintenance.md: only an instance with a host device, or that a strict group keeps off the other members, is meant to be stopped in place.
    const left = running.find(({ metadata }) => {
      const { spec, status, metadata: now } = run.observer.get(instances, metadata.name) ?? {};
      return (
        now?.uid === metadata.uid &&
        status?.evacuation?.hold !== undefined &&
        status.member === member &&
        spec?.running !== false &&
        spec?.placement?.placementGroup === undefined &&
        spec?.devices?.['granted'] === undefined
      );
    });
    // A commit does not wait for the evacuation.
    if (outcome === 'succeeded' && text.startsWith('muster') && !isReturning && left !== undefined)
      run.report(4, 'left behind', `"${text}" succeeded, but has stopped ${left.metadata.name} in place`);
  },
});
