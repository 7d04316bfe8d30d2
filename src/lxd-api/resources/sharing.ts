import { ignoreReasons } from '../../api/api-error.ts';
import { isTrue } from '../../api/conditions.ts';
import { namespaces } from '../../api/builtin.ts';
import type { Image } from '../../api/generated/image.ts';
import type { Profile } from '../../api/generated/profile.ts';
import { images, profiles } from '../../api/generated/resources.ts';
import { defaultNamespace } from '../../api/names.ts';
import type { Resource } from '../../api/resource.ts';
import { isImage, isSharing, originalOfSharedCopy, sharedKinds, type SharedKind } from '../../api/sharing.ts';
import { planSharedCopies } from '../../operations/plan-shared-copies.ts';
import type { Call, Route } from '../call.ts';
import { findObject, listIfAllowed } from '../objects.ts';
import { sharesVolumes } from './project-config.ts';

/** The wait for shared copies is limited, because a copy that a quota or a Restriction rejects never arrives. */
const catchUpMs = 3_000;
const pollMs = 50;
const resources: Readonly<Record<SharedKind, Resource<Image | Profile>>> = { images, profiles };

/** Redirects a call for shared images or profiles to the default project, as the same caller. Other calls are unchanged. */
export async function redirectToDefaultProject(call: Call, { method, path }: Route): Promise<Call> {
  const kind = sharedKinds.find((one) => path.startsWith(`/${one}`));
  const isOfVolume = path.startsWith('/storage-pools/:pool/volumes');
  const mayUseCopies = method !== 'GET' && /^\/instances(\/:name(\/state|\/rebuild)?)?$/.test(path);
  if (call.namespace === defaultNamespace || !(kind !== undefined || isOfVolume || mayUseCopies)) return call;
  const namespace = await findObject(call, namespaces, call.namespace).catch(ignoreReasons('Forbidden'));
  if (namespace === undefined) return call;
  if (mayUseCopies)
    for (const one of sharedKinds) if (isSharing(namespace, one)) await waitForSharedCopies(call, one, true);
  if (isOfVolume) return sharesVolumes(namespace) ? inDefault(call) : call;
  if (kind === undefined || !isSharing(namespace, kind)) return call;
  if (kind === 'profiles' && (await concernsOwnProfile(call, method, path))) return call;
  // A tenant may not read the originals in the default project, so its reads use the copies in its own project.
  const isTenantRead =
    method === 'GET' && (await listIfAllowed(inDefault(call), resources[kind])) === undefined;
  return isTenantRead ? call : inDefault(call);
}

/** A project's own profile takes the place of a shared one of its name, so that is the one to show and to change. */
async function concernsOwnProfile(call: Call, method: string, path: string): Promise<boolean> {
  const own = ((await listIfAllowed(call, profiles)) ?? []).filter(
    (one) => originalOfSharedCopy(one) === undefined,
  );
  return path === '/profiles'
    ? method === 'GET' && own.length > 0
    : own.some(({ metadata }) => metadata.name === call.param('name'));
}

/** Operations stay in the client's project, whose events it listens to. */
function inDefault(call: Call): Call {
  const move = (one: Call): Call => ({ ...one, namespace: defaultNamespace });
  return {
    ...move(call),
    startOperation: (order) =>
      call.startOperation({ ...order, run: (inner, report) => order.run(move(inner), report) }),
  };
}

/** Waits briefly for the controller, so that a request sees what the same client has just changed. */
export async function waitForSharedCopies(call: Call, kind: SharedKind, isShared: boolean): Promise<void> {
  const endMs = call.clock.now() + catchUpMs;
  do {
    const originals = isShared ? await listIfAllowed(inDefault(call), resources[kind]) : [];
    const present = await listIfAllowed(call, resources[kind]);
    if (originals === undefined || present === undefined) return;
    const isArriving = (one: Image | Profile): boolean =>
      isImage(one) &&
      originalOfSharedCopy(one) !== undefined &&
      one.status?.digest === undefined &&
      !isTrue(one.status, 'Stalled');
    if (planSharedCopies(call.namespace, originals, present).length === 0 && !present.some(isArriving))
      return;
    await call.clock.sleep(pollMs, call.signal);
  } while (call.clock.now() < endMs);
}
