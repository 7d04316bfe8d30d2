import { apiError, isApiError } from '../api/api-error.ts';
import { channelProtocols } from '../api/formats/channels.ts';
import type { Instance } from '../api/generated/instance.ts';
import { musterGroup } from '../api/meta.ts';
import { isHeldForHandover } from '../api/placement/move.ts';
import { serveChannels } from '../apiserver/channels/serve-channels.ts';
import { chooseProtocol } from '../apiserver/channels/take-connection.ts';
import type { SubresourceRequest } from '../apiserver/subresources/streamed-subresource.ts';
import type { Clock } from '../base/clock.ts';
import { repeat } from '../base/repeat.ts';
import type { InstanceDriver } from '../hostagent/instance/driver.ts';
import { requestOnce } from '../runtime/request.ts';
import { openInstance } from './open-instance.ts';
import { requireUpgrade } from './serve-session.ts';

const reviewMs = 10_000;
const checkMs = 1_000;

/** `files?sftp=read` and `files?sftp=write`: SFTP on the stdin and stdout channels of a WebSocket. */
export async function serveSftp(
  asked: SubresourceRequest,
  driver: InstanceDriver,
  clock: Clock,
): Promise<void> {
  const { files } = driver;
  const { request, query, verb } = asked;
  // SPDY can upgrade any HTTP method, but a DELETE was authorized only to delete, not to read.
  if (verb === 'delete') throw apiError('BadRequest', 'an SFTP session cannot be opened with DELETE');
  if (files === undefined) throw apiError('BadRequest', 'instances on this member have no files');
  const response = requireUpgrade(asked);
  const protocol = chooseProtocol(request, channelProtocols);
  if (query.get('sftp') !== (verb === 'update' ? 'write' : 'read'))
    throw apiError('BadRequest', 'sftp must be read or write');
  if (verb === 'update') await Promise.all([requireVerb(asked, 'get'), requireVerb(asked, 'delete')]);
  const instance = asked.object as unknown as Instance; // the Instance was validated when stored
  await serveWhileInstanceIsLocal(
    asked,
    clock,
    () => true,
    async (signal) => {
      const work = { action: 'sftp', path: '/', isReadOnly: verb !== 'update' } as const;
      const session = await openInstance(
        driver,
        instance,
        (name) => files(name, work, signal),
        'also stopped',
      );
      session.ended.catch(() => undefined); // reported to the client, if there still is one
      await serveChannels({ request, response, query, clock }, protocol, session, signal);
    },
  );
}

/** Aborts `serve` once the instance has left this member, or is no longer `isUsable`. */
export async function serveWhileInstanceIsLocal(
  asked: SubresourceRequest,
  clock: Clock,
  isUsable: (now: Instance) => boolean,
  serve: (signal: AbortSignal) => Promise<void>,
): Promise<void> {
  const instance = asked.object as unknown as Instance; // the Instance was validated when stored
  const over = new AbortController();
  const end = (): void => over.abort(new Error('the session has ended'));
  const stopChecking = repeat(
    clock,
    () => checkMs,
    () => {
      asked.readAgain().then(
        (object) => {
          const now = object as unknown as Instance; // the Instance was validated when stored
          if (hasLeft(instance, now) || !isUsable(now)) end();
        },
        (error: unknown) => {
          // Ignore all other errors, so that a leader election does not end the session.
          if (isApiError(error, 'NotFound')) end();
        },
      );
    },
  );
  try {
    await serve(AbortSignal.any([asked.signal, over.signal]));
  } finally {
    stopChecking();
    end();
  }
}

/** A session can last for days, and must neither keep a deleted disk busy nor write to one that has been copied away. */
function hasLeft(before: Instance, now: Instance): boolean {
  const isDeleted = now.metadata.uid !== before.metadata.uid || now.metadata.deletionTimestamp !== undefined;
  return isDeleted || isHeldForHandover(now) || now.status?.epoch !== before.status?.epoch;
}

/** Throws unless the user also has `verb` on the subresource. SFTP and rsync are authorized as `update`, but read and delete too. */
export async function requireVerb(
  { object, namespace, connectAsUser, user, signal }: SubresourceRequest,
  verb: string,
  { subresource = 'files', purpose = 'writing by SFTP or rsync' } = {},
): Promise<void> {
  const { name } = (object as unknown as Instance).metadata; // the Instance was validated when stored
  const resourceAttributes = {
    group: musterGroup,
    resource: 'instances',
    subresource,
    namespace,
    name,
    verb,
  };
  const apiVersion = 'authorization.k8s.io/v1';
  const { status } = await requestOnce<{ readonly status: { readonly allowed: boolean } }>(
    { server: 'https://localhost', caPem: '', connectInside: () => connectAsUser() },
    {
      method: 'POST',
      path: `/apis/${apiVersion}/selfsubjectaccessreviews`,
      body: { apiVersion, kind: 'SelfSubjectAccessReview', spec: { resourceAttributes } },
    },
    reviewMs,
    signal,
  );
  if (!status.allowed)
    throw apiError(
      'Forbidden',
      `user "${user.name}" cannot ${verb} instances/${subresource}, which ${purpose} requires`,
    );
}
