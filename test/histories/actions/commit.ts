import { gitRepositories } from '../../../src/api/generated/resources.ts';
import { defineAction } from '../history/action.ts';
import type { Run } from '../history/run.ts';
import { build, buildSet, buildVolumeDevice, type SetShape } from '../scene.ts';

interface Commit {
  readonly shape: SetShape;
  readonly isFirst: boolean;
  /** It lacks the instance `g`. */
  readonly isPruning?: boolean;
}

/** Commits the InstanceSet and the instance `g`. The first commit also adds the GitRepository. */
export const commit = defineAction({
  weight: 3,
  opening: 1,
  choose(random, model): Commit | undefined {
    if (model.set === undefined || model.isDeclared) return undefined;
    const change = random.pick([{}, {}, { replicas: random.between(1, 3) }, { release: model.invent('v') }]);
    const isFirst = model.git === undefined;
    model.git ??= 'active';
    model.instances.add('g');
    return { shape: (model.set = { ...model.set, ...change }), isFirst };
  },
  async perform({ shape, isFirst, isPruning = false }, run) {
    const { intents } = run.recording;
    const last = intents.findLast(({ source }) => source === 'git');
    const instance = {
      ...build('Instance', 'g', { image: 'busybox', running: true, devices: buildVolumeDevice('v0') }),
      metadata: { name: 'g', annotations: { 'muster.dev/prune': 'always' } },
    };
    const objects = [
      buildSet(shape),
      build('StorageVolume', 'v0', { pool: 'local' }),
      ...(isPruning ? [] : [instance]),
    ];
    intents.push({ source: 'git', ...shape, isPruning, startMs: performance.now(), endMs: Infinity });
    run.say(
      `echo '${JSON.stringify({ apiVersion: 'v1', kind: 'List', items: objects })}' >all.json && git commit -am change && git push`,
    );
    await run.world.commit(objects);
    if (last !== undefined) last.endMs = performance.now();
    if (isFirst) await run.muster(`git add shop ${run.world.gitUrl} --service-account git --interval 20`);
    if (isPruning) await approve(run);
  },
});

/** A commit that erases a disk is held by default. */
async function approve(run: Run): Promise<void> {
  const findHeld = () => run.observer.get(gitRepositories, 'shop')?.status?.held?.commit;
  await run.waitUntil(() => findHeld() !== undefined, 25);
  const held = findHeld();
  if (held !== undefined) await run.muster(`git approve shop ${held} --no-wait`);
}
