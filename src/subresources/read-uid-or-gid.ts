import { apiError } from '../api/api-error.ts';

const maxId = 0xffff_fffe;

/** Reads a numeric user or group ID. The default is 0. */
export function readUidOrGid(query: URLSearchParams, name: string): number {
  const text = query.get(name) ?? '0';
  const id = Number(text);
  if (/^\d+$/.test(text) && id <= maxId) return id;
  throw apiError('BadRequest', `${name} must be a number from 0 to ${maxId}, not "${text}"`);
}
