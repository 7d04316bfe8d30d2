import { scrypt as withCallback, type BinaryLike, type ScryptOptions } from 'node:crypto';
import { promisify } from 'node:util';

// Node's scrypt as a promise. The types are explicit because `promisify` would otherwise choose the overload without options.
export const scrypt = promisify<string, BinaryLike, number, ScryptOptions, Buffer>(withCallback);
