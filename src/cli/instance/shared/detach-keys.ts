import { Transform } from 'node:stream';

const controlA = 0x01;
const q = 0x71;

/** Forwards input until Ctrl-A q, as in LXD, because a console never ends by itself. Ctrl-A twice sends one Ctrl-A. */
export function createDetachKeys(detach: () => void): Transform {
  let isAfterControlA = false;
  return new Transform({
    transform(typed: Buffer, _encoding, done) {
      const kept: number[] = [];
      for (const key of typed) {
        if (isAfterControlA && key === q) {
          detach();
          break;
        }
        if (isAfterControlA && key !== controlA) kept.push(controlA);
        isAfterControlA = !isAfterControlA && key === controlA;
        if (!isAfterControlA) kept.push(key);
      }
      done(null, Buffer.from(kept));
    },
  });
}
