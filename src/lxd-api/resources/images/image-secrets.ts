import { randomBytes } from 'node:crypto';
import { isSameSecret } from '../../../base/is-same-secret.ts';
import { isTrusted, type Call, type LxdOperation } from '../../call.ts';
import { findBySecret } from '../../operation-routes.ts';
import { LxdError, type Reply } from '../../reply.ts';
import { getEntry } from './image-access.ts';

const validMs = 5 * 60_000;

/** Lets another server download this image from this member, as the caller. The secret begins with its operation's ID. */
export async function createSecret(call: Call): Promise<Reply> {
  const [{ fingerprint }, own] = [await getEntry(call), randomBytes(32).toString('hex')];
  const reply = call.startOperation({
    description: 'Image download token',
    mayCancel: true,
    isForServers: true,
    lend(asking, secret) {
      const prefix = asking.param('fingerprint');
      if (!isSameSecret(own, secret) || !fingerprint.startsWith(prefix)) return undefined;
      return { ...call, response: asking.response, signal: asking.signal, param: () => fingerprint };
    },
    run: ({ clock, signal }) => clock.sleep(validMs, signal),
  });
  const shown = reply.metadata as LxdOperation; // as `startOperation` returns it
  return { ...reply, metadata: { ...shown, metadata: { secret: `${shown.id}.${own}` } } };
}

/** Returns the call of a trusted client, or that of the secret's owner. */
export async function authorize(call: Call): Promise<Call> {
  if (isTrusted(call)) return call;
  const [id = '', secret = ''] = (call.query.get('secret') ?? '').split('.');
  const lent = (await findBySecret(call, id)).lend?.(call, secret);
  if (lent === undefined) throw new LxdError(403, 'not authorized');
  return lent;
}
