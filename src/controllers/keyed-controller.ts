import type { KeyStream } from '../runtime/key-stream.ts';
import { createWorkQueue, type WorkQueueOptions } from '../runtime/work-queue.ts';
import { createQueueController, type Controller } from './controller.ts';

interface KeyedControllerOptions extends Pick<
  WorkQueueOptions,
  'handle' | 'name' | 'spareWorkers' | 'workers'
> {
  readonly keys: KeyStream;
  /** The keys to reconcile at the start, even if no object changes. */
  readonly initialKeys?: readonly string[];
  /** The timeout of one call of `handle`. The default is a minute. */
  readonly deadlineMs?: number;
  /** Called when the controller has stopped. */
  readonly close?: (signal: AbortSignal) => void;
}

/** Creates a controller that calls `handle` for each key of a stream, through a work queue of its own. */
export function createKeyedController(
  { clock, random, logger }: Pick<WorkQueueOptions, 'clock' | 'logger' | 'random'>,
  { keys, initialKeys = [], deadlineMs = 60_000, close, ...options }: KeyedControllerOptions,
): Controller {
  const queue = createWorkQueue({ ...options, deadlineMs, clock, random, logger });
  for (const key of initialKeys) queue.add(key);
  return createQueueController(options.name, queue, keys, close);
}
