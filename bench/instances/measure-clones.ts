import { setTimeout as delay } from 'node:timers/promises';

import { medianOf } from '../kit/latencies.ts';
import { formatFigure, formatMarkdownTable } from '../kit/markdown-table.ts';
import { buildBenchImage } from '../systems/build-bench-image.ts';
import { discard, namesOf, time, warmUp, type System } from '../systems/system.ts';

const restMs = 200;

/** Whether the size of an image matters to a launch on btrfs. */
export async function measureClones(system: System, directory: string, isQuick: boolean): Promise<string> {
  const samples = isQuick ? 3 : 15;
  const images = [5, isQuick ? 50 : 500].map((megabytes) => ({
    megabytes,
    image: `mb${megabytes}`,
    ms: new Array<number>(),
  }));
  for (const { megabytes, image } of images) {
    console.log(`bringing an image of ${megabytes} MB to all members`);
    await system.addImage(image, await buildBenchImage(directory, megabytes));
    await warmUp(system, { image, pool: 'btrfs' });
  }
  for (const name of namesOf('clone', samples)) {
    for (const { image, ms } of images) {
      ms.push(await time(() => system.launch(name, { image, pool: 'btrfs' })));
      await discard(system, [name]);
      await delay(restMs);
    }
  }
  const rows = images.map(({ megabytes, ms }) => [
    `${megabytes} MB`,
    ...[medianOf(ms), Math.min(...ms), Math.max(...ms)].map(formatFigure),
  ]);
  return `Milliseconds of ${samples} launches each on btrfs, in turns, once the pool holds the image. The images are filled with files of 50 kB.

${formatMarkdownTable(['image', 'median', 'least', 'most'], rows)}`;
}
