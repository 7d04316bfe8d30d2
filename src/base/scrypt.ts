import { scrypt as withCallback, type BinaryLike, type ScryptOptions } from 'node:crypto';
import { promisify } from 'node:util';

// Left to itself, `promisify` chooses the overload without options.
export const scrypt = promisify<string, BinaryLike, number, ScryptOptions, Buffer>(withCallback);
