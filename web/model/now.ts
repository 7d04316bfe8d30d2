import { signal } from '@preact/signals';

/** The time, for what has to be drawn again as it passes. */
export const nowMs = signal(Date.now());
setInterval(() => (nowMs.value = Date.now()), 5_000);
