import { isDeepStrictEqual } from 'node:util';
import { apiError } from '../api/api-error.ts';
import { buildDiskWipeQuery } from '../api/cluster/host-resources.ts';
import type { Member } from '../api/generated/member.ts';
import { members } from '../api/generated/resources.ts';
import { musterGroup } from '../api/meta.ts';
import type {
  StreamedSubresource,
  SubresourceRequest,
} from '../apiserver/subresources/streamed-subresource.ts';
import { createDeadline } from '../base/deadline.ts';
import { describeError } from '../base/describe-error.ts';
import { wipeDisk } from '../hostagent/storage/block-devices.ts';
import { listDisks, readResources } from '../hostagent/host/read-resources.ts';
import type { Host } from '../hostagent/host/host.ts';
import { forwardRequest, requireStarted, type ServingDeps } from './forward-request.ts';
import { sendState } from './serve-state.ts';

export interface MemberResourcesDeps extends ServingDeps<{ readonly host: Host }> {
  readonly isCephDisk: (uid: string, signal: AbortSignal) => Promise<boolean>;
}

const lookMs = 60_000;

/**
 * `members/NAME/resources`: the member's disks, interfaces and programs. A DELETE wipes one disk. Wiping is a request and
 * not a spec field, because a spec can be applied again, after a restore or from Git.
 */
export function createMemberResources(deps: MemberResourcesDeps): StreamedSubresource {
  const { clock, memberName } = deps;
  const looking: { now?: Promise<object> | undefined } = {};
  /** Concurrent requests share one scan. */
  async function look(host: Host): Promise<object> {
    using deadline = createDeadline(clock, lookMs, 'listing the disks', new AbortController().signal);
    return await readResources(host, deadline.signal);
  }
  return {
    group: musterGroup,
    plural: members.plural,
    name: 'resources',
    verbs: ['get', 'delete'],
    async handle(asked) {
      const { name } = (asked.object as unknown as Member).metadata; // the Member was validated when stored
      const { host, ...started } = requireStarted(deps);
      if (name !== memberName) return forwardRequest(asked, name, { ...started, what: 'disks' });
      if (asked.verb === 'delete') return wipe(host, asked, deps);
      sendState(asked, await (looking.now ??= look(host).finally(() => (looking.now = undefined))));
    },
  };
}

async function wipe(
  host: Host,
  asked: SubresourceRequest,
  { isCephDisk }: MemberResourcesDeps,
): Promise<void> {
  const { query, signal } = asked;
  const path = query.get('disk') ?? '';
  const disk = (await listDisks(host, signal)).find((one) => one.path === path);
  if (disk === undefined) throw apiError('BadRequest', `this member has no disk "${path}"`);
  if (disk.inUse !== undefined) throw apiError('Conflict', `${path} was not wiped: ${disk.inUse}`);
  // Another member may be running this OSD, over a SAN.
  if (disk.osd !== undefined && (await isCephDisk(disk.osd, signal)))
    throw apiError('Conflict', `${path} was not wiped: it contains the OSD of a CephDisk`);
  if (!isDeepStrictEqual(Object.fromEntries(query), buildDiskWipeQuery(disk))) {
    const now = new URLSearchParams(buildDiskWipeQuery(disk)).toString();
    throw apiError(
      'Conflict',
      `${path} was not wiped: the query must match its current state, which is ${now}`,
    );
  }
  await wipeDisk(host.commands, path, signal).catch((error: unknown) => {
    throw apiError('Conflict', describeError(error));
  });
  sendState(asked, {});
}
