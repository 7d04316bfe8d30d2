import { setTimeout as delay } from 'node:timers/promises';

/**
 * What the work answers, for each side. They take turns, so that whatever else the machine does hits all alike, and each item is
 * begun by another. They rest in between: what one still does after it has answered is not to be charged to the next.
 */
export async function takeTurns<Side, Item, Answer>(
  sides: readonly Side[],
  items: readonly Item[],
  work: (side: Side, item: Item) => Promise<Answer>,
  restMs = 200,
): Promise<readonly Answer[][]> {
  const turns = sides.map((side) => ({ side, answers: new Array<Answer>() }));
  for (const [index, item] of items.entries()) {
    const first = index % turns.length;
    for (const { side, answers } of [...turns.slice(first), ...turns.slice(0, first)]) {
      answers.push(await work(side, item));
      await delay(restMs);
    }
  }
  return turns.map(({ answers }) => answers);
}
