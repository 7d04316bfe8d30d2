import { InvalidArgumentError, Option } from 'commander';

/** The flag of every command that opens a locked backup, in both programs. */
export function listDigestOption(): Option {
  return new Option(
    '--list-digest <digest>',
    'use only the locked version list with this digest, which each run of a schedule prints',
  ).argParser((text) => {
    const hex = /^(?:sha256:)?([\da-f]{64})$/.exec(text.toLowerCase())?.[1];
    if (hex === undefined) throw new InvalidArgumentError('Expected sha256: and 64 hexadecimal digits.');
    return `sha256:${hex}`;
  });
}
