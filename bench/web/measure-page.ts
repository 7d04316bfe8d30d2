import { setTimeout as delay } from 'node:timers/promises';

import type { Page } from 'playwright-core';

import { prefix } from '../api/instance-load.ts';
import { medianOf } from '../kit/latencies.ts';
import { Http2Session, type TlsTarget } from '../store/http2-session.ts';

/** In the page: the time, by its clock, of the first frame after `condition` has come true. */
const drawnWhen = (condition: string): string => `new Promise((resolve) => {
  const look = () => (${condition}) ? setTimeout(() => resolve(performance.now())) : requestAnimationFrame(look);
  requestAnimationFrame(look);
})`;

/** Medians of five loads, each with an empty cache. */
export async function measureLoading(page: Page, count: number) {
  const devTools = await page.context().newCDPSession(page);
  await devTools.send('Network.enable');
  await devTools.send('Network.setCacheDisabled', { cacheDisabled: true });
  const conditions = [
    `document.querySelector('.objects tbody a')`,
    `document.querySelector('.objects')?.ariaRowCount > ${count}`,
  ];
  await page.addInitScript(`globalThis.times = Promise.all([${conditions.map(drawnWhen).join()}])`);
  const rounds: [number, number][] = [];
  for (let round = 0; round < 5; round += 1) {
    await page.goto(
      new URL('/ui/instances?columns=state,namespace,member,address,cpu,memory,description', page.url()).href,
    );
    rounds.push(await page.evaluate('globalThis.times'));
    await delay(1_000);
  }
  await devTools.detach();
  return {
    firstRowsMs: medianOf(rounds.map(([first]) => first)),
    allRowsMs: medianOf(rounds.map(([, all]) => all)),
  };
}

async function patch(session: Http2Session, path: string, body: object): Promise<void> {
  const headers = {
    ':method': 'PATCH',
    ':path': `${prefix}/${path}`,
    'content-type': 'application/merge-patch+json',
  };
  const answer = await session.exchange(headers, Buffer.from(JSON.stringify(body)));
  if (Number(answer.headers[':status']) !== 200) throw new Error(answer.body.toString());
}

/** From sending the request; the median of 21. */
export async function measureWriteToPixel(page: Page, target: TlsTarget) {
  const session = new Http2Session(target);
  const times = [];
  for (let round = 0; round < 21; round += 1) {
    const description = `at ${Date.now()}`;
    await page.evaluate(
      `void (globalThis.drawn = ${drawnWhen(`document.querySelector('tbody tr').textContent.includes('${description}')`)}.then(() => Date.now()))`,
    );
    const sentMs = Date.now();
    await patch(session, 'fill-0-0', { spec: { description } });
    times.push((await page.evaluate<number>('globalThis.drawn')) - sentMs);
    await delay(200);
  }
  session.close();
  return { writeToPixelMs: medianOf(times) };
}

const scrollMs = 8_000;
const wantedPerSecond = 500;
const maxInFlight = 64;

/** 400 pixels in each frame, while statuses change. The thread's own CPU time hardly minds a busy machine. */
export async function measureScrolling(page: Page, target: TlsTarget, count: number) {
  const session = new Http2Session(target);
  const devTools = await page.context().newCDPSession(page);
  await devTools.send('Performance.enable', { timeDomain: 'threadTicks' });
  const read = async (name: string) =>
    (await devTools.send('Performance.getMetrics')).metrics.find((one) => one.name === name)?.value ?? NaN;
  const before = await read('TaskDuration');
  const startMs = performance.now();
  let sent = 0;
  const writers = Array.from({ length: maxInFlight }, async () => {
    while (performance.now() < startMs + scrollMs) {
      const index = sent++;
      await delay(Math.max(0, startMs + (index * 1_000) / wantedPerSecond - performance.now()));
      await patch(session, `fill-0-${(index * 7) % count}/status`, {
        status: { pid: (Date.now() % 1_000_000) + 1 },
      });
    }
  });
  const frames = await page.evaluate<number>(`new Promise((resolve) => {
    const [scroller, endMs] = [document.querySelector('.table-scroller'), performance.now() + ${scrollMs}];
    const step = (count) => {
      scroller.scrollTop = (count * 400) % (scroller.scrollHeight - 1000);
      if (performance.now() < endMs) requestAnimationFrame(() => step(count + 1));
      else resolve(count);
    };
    step(0);
  })`);
  const busySeconds = (await read('TaskDuration')) - before;
  await Promise.all(writers);
  const changesPerSecond = (sent * 1_000) / (performance.now() - startMs);
  session.close();
  await devTools.send('HeapProfiler.collectGarbage');
  return {
    frameCpuMs: (busySeconds * 1_000) / frames,
    framesPerSecond: (frames * 1_000) / scrollMs,
    changesPerSecond,
    heapMb: (await read('JSHeapUsedSize')) / 1e6,
  };
}
