import { scrypt as withCallback, type BinaryLike, type ScryptOptions } from 'node:crypto';
import { promisify } from 'node:util';

// Without explicit types, `promisify` chooses the overload without options.
export const scrypt = promisify<string, BinaryLike, number, ScryptOptions, Buffer>(withCallback);
