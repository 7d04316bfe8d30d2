import type { Instance } from '../../api/generated/instance.ts';
import { instances } from '../../api/generated/resources.ts';
import { classifyProgress, type Progress } from '../../api/instance/instance-progress.ts';
import { buildRenamed } from '../../api/instance/build-renamed.ts';
import { findMoveHindrance, isAtTarget, describeMoveProgress } from '../../api/placement/move-target.ts';
import { buildCancelPatch } from '../../api/placement/move.ts';
import { withdrawRename } from '../../operations/withdraw-rename.ts';
import type { Call } from '../call.ts';
import { checkName, findObject } from '../objects.ts';
import { LxdError, notSupported, type Reply } from '../reply.ts';
import { runTransfer } from '../run-transfer.ts';
import { waitFor } from '../../runtime/wait-for.ts';
import { isUp } from './change-instance.ts';
import { readPlacement } from './create-instance.ts';
import { diskPatienceMs, followInstance, resourcesOf } from './follow.ts';
import { getInstance } from './read-surroundings.ts';

/** `POST /instances/NAME` renames, or with `migration` and `?target=` moves to another member. */
export async function moveInstance(call: Call): Promise<Reply> {
  const [instance, body] = await Promise.all([getInstance(call), call.readBody()]);
  const [name = instance.metadata.name, isMigration] = [body.text('name'), body.flag('migration')];
  const [project, pool] = [body.text('project'), body.text('pool')];
  const withoutSnapshots = [body.flag('instance_only'), body.flag('container_only')].includes(true);
  // `migration.stateful` decides whether a VM moves live.
  body.finish(['live', 'allow_inconsistent']);
  if (isMigration !== true) return rename(call, instance, checkName('instance', body.text('name')));
  if (project !== undefined || pool !== undefined) {
    const targetNamespace = checkName('project', project ?? call.namespace);
    const wanted = {
      mode: 'Move',
      name: checkName('instance', name),
      targetNamespace,
      pool,
      member: call.target,
      withoutSnapshots,
    } as const;
    const isInPlace = targetNamespace === call.namespace && name === instance.metadata.name;
    if (isInPlace)
      throw new LxdError(
        501,
        'To move an instance to another pool under the same name, use "muster move --storage"',
      );
    const run = (lasting: Call): Promise<void> => runTransfer(lasting, instance, wanted);
    return call.startOperation({
      description: 'Migrating instance',
      resources: resourcesOf(call, instance.metadata.name),
      run,
    });
  }
  if (withoutSnapshots) throw notSupported('A move to another member without snapshots');
  if (call.target === undefined) throw notSupported('A migration to another server');
  if (name !== instance.metadata.name) throw notSupported('A rename during a move');
  return move(call, instance, call.target);
}

async function rename(call: Call, former: Instance, name: string): Promise<Reply> {
  if ((await findObject(call, instances, name)) !== undefined)
    throw new LxdError(409, `Name "${name}" already in use`);
  return call.startOperation({
    description: 'Renaming instance',
    resources: resourcesOf(call, former.metadata.name),
    async run(lasting) {
      const { clusterApi, signal } = lasting;
      if (isUp(former)) throw new Error('Renaming of running container not allowed');
      const created = await clusterApi.create(instances, buildRenamed(former, name), signal);
      await followInstance(lasting, created, classifyProgress).catch(async (error: unknown) => {
        await withdrawRename(lasting, created);
        throw error;
      });
      await waitFor(lasting, instances, former, () => 'deleting the former name');
      await clusterApi.mergePatch(instances, created.metadata, { spec: { renamedFrom: null } }, {}, signal);
    },
  });
}

async function move(call: Call, instance: Instance, target: string): Promise<Reply> {
  if (instance.status?.member === target)
    throw new LxdError(400, "Target must be different than instance's current location");
  // `placement.member` is cleared, because it would take precedence over a group.
  const spec = { moveToPool: null, placement: { member: null, ...(await readPlacement(call)) } };
  const changed = await call.clusterApi.mergePatch(instances, instance.metadata, { spec }, {}, call.signal);
  return call.startOperation({
    description: 'Migrating instance',
    resources: resourcesOf(call, instance.metadata.name),
    async run(lasting, report) {
      let last = changed;
      const evaluate = (current: Instance): Progress => {
        if (isAtTarget((last = current), target)) return classifyProgress(current);
        const hindrance = findMoveHindrance(current);
        const message = hindrance ?? describeMoveProgress(current) ?? 'waiting for a controller';
        report({ fs_progress: message });
        return { kind: 'waiting', isStalled: hindrance !== undefined, isMemberOffline: false, message };
      };
      try {
        if ((await followInstance(lasting, changed, evaluate, diskPatienceMs)) === undefined)
          throw new Error('The instance was deleted meanwhile');
      } catch (error) {
        // Revert the request: in LXD a failed move is not retried later.
        if (findMoveHindrance(last) !== undefined && !isAtTarget(last, target))
          await lasting.clusterApi.mergePatch(
            instances,
            last.metadata,
            buildCancelPatch(last),
            {},
            lasting.lasting,
          );
        throw error;
      }
    },
  });
}
