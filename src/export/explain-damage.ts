import { describeError } from '../base/describe-error.ts';
import { showName } from '../base/tar/entry.ts';
import { damaged } from '../base/tar/header.ts';

const remedy = 'copy the file again, or create a new export';

export function wrongDigest(entry: string, comparison: string): Error {
  return damaged(`the digest of ${showName(entry)} ${comparison}; ${remedy}`);
}

/** Names the archive's entry, because the member that checks a disk knows it only as the content of a temporary Image. */
export function explainDamage(entry: string, error: unknown): never {
  const message = describeError(error);
  if (/its digest is \S+, expected/.test(message))
    throw wrongDigest(entry, 'differs from the one in its index');
  if (/it is damaged, or not an archive|it is not a tar archive/.test(message))
    throw damaged(`${showName(entry)} cannot be read; ${remedy}`);
  throw error;
}
