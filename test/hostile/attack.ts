import assert from 'node:assert/strict';
import fc, { type Arbitrary } from 'fast-check';
import { readSeed } from '../../scripts/test/seed.ts';
import type { Target } from './target.ts';

/** One surface, and what is thrown at it. */
export interface Attack<Input> {
  /** About how many inputs a run sends. */
  readonly inputs: number;
  /** Several at once: what one of them spoils, the others must not feel. */
  readonly atOnce: number;
  readonly input: Arbitrary<Input>;
  /** Rejects when the answer is not a right one. */
  readonly send: (input: Input) => Promise<void>;
}

/**
 * The same inputs at every change, so that what fails was broken by it; `npm run test:long` tries others. What it finds is
 * repeated with MUSTER_TEST_SEED.
 */
export const seed = readSeed();
/** At rest a member has about 200. */
const maxMegabytes = 900;
// Where something is wrong, the smallest input that shows it is looked for so long.
const longestSearchMs = 40_000;

/** Throws with the smallest input found that harms the member. Answers how many inputs were sent. */
export async function runAttack<Input>(target: Target, attack: Attack<Input>): Promise<number> {
  const { input, inputs, atOnce, send } = attack;
  const counted = { inputs: 0 };
  const failed: { firstMs?: number } = {};
  await target.recover();
  await target.renewSamples();
  target.maxMegabytes();
  const wave = fc.array(input, { minLength: 1, maxLength: atOnce, size: 'max' });
  const property = fc.asyncProperty(wave, async (list) => {
    if (performance.now() - (failed.firstMs ?? Infinity) > longestSearchMs) return;
    counted.inputs += list.length;
    try {
      await sendWave(target, list, send);
    } catch (error) {
      failed.firstMs ??= performance.now();
      throw error;
    }
  });
  const numRuns = Math.ceil((2 * inputs) / (atOnce + 1)); // a wave is half full on average
  const { failed: isFound, ...details } = await fc.check(property, {
    seed,
    numRuns,
  });
  if (isFound) {
    const cause = details.errorInstance instanceof Error ? details.errorInstance.message : '';
    throw new Error(`${shorten(cause)}\nafter ${shorten(fc.stringify(details.counterexample))}`);
  }
  const megabytes = target.maxMegabytes();
  assert(megabytes < maxMegabytes, `the member has grown to ${megabytes} MB`);
  return counted.inputs;
}

async function sendWave<Input>(
  target: Target,
  wave: readonly Input[],
  send: Attack<Input>['send'],
): Promise<void> {
  await target.recover();
  const outcomes = await Promise.allSettled(wave.map((one) => send(one)));
  // What was done to the member explains the answers that are missing.
  const harm = target.findDamage();
  if (harm !== undefined) throw new Error(harm);
  for (const outcome of outcomes) if (outcome.status === 'rejected') throw outcome.reason;
}

/** Long texts are one piece again and again: a report says how often. */
function shorten(report: string): string {
  return report.replace(
    /(.{1,12}?)\1{9,}/gsu,
    (all, piece: string) => `${piece}(${all.length / piece.length} times)`,
  );
}
