// The flags that "muster join" and "musterd join" share.
import { InvalidArgumentError, Option } from 'commander';
import type { MemberConfigEntry } from './join-protocol.ts';

const defaultWaitSeconds = 900;
const longestWaitSeconds = 86_400;

export function keyFileOption(): Option {
  return new Option(
    '--key-file <file>',
    'join with the pre-shared key of a declared Member, instead of a token; "-" reads it from standard input',
  );
}

export function waitOption(): Option {
  return new Option(
    '--wait <seconds>',
    'with --key-file: how long to retry until the cluster is up and knows the key',
  )
    .argParser(readWaitSeconds)
    .default(defaultWaitSeconds);
}

export function memberConfigOption(): Option {
  return new Option(
    '--member-config <entity/name/key=value>',
    'member-specific setting of a pool or network, such as storage-pool/local/source=/srv/muster; may be repeated',
  )
    .argParser(collectMemberConfig)
    .default([]);
}

function readWaitSeconds(text: string): number {
  if (/^\d+$/.test(text) && Number(text) <= longestWaitSeconds) return Number(text);
  throw new InvalidArgumentError(`write a number of seconds from 0 to ${longestWaitSeconds}`);
}

const memberConfigForm = /^(?<entity>storage-pool|network)\/(?<name>[^/]+)\/(?<key>[^=]+)=(?<value>.+)$/;

function collectMemberConfig(
  text: string,
  previous: readonly MemberConfigEntry[],
): readonly MemberConfigEntry[] {
  const { entity, name = '', key = '', value = '' } = memberConfigForm.exec(text)?.groups ?? {};
  if (entity === 'storage-pool' || entity === 'network') return [...previous, { entity, name, key, value }];
  throw new InvalidArgumentError('write storage-pool/NAME/KEY=VALUE or network/NAME/KEY=VALUE');
}
