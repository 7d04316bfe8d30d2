import { machine } from 'node:os';
import { instanceType } from '../../../api/defaults.ts';
import type { Image } from '../../../api/generated/image.ts';
import type { Instance } from '../../../api/generated/instance.ts';
import { expandInstance, type ExpandedInstance } from '../../../api/instance/expand-instance.ts';
import { defaultNamespace } from '../../../api/names.ts';
import { formatKey } from '../../../api/resource.ts';
import { restoredFromAnnotation } from '../../../api/cluster/backup.ts';
import { exportedAnnotation } from '../../../api/storage/snapshot-content.ts';
import { createDeadline } from '../../../base/deadline.ts';
import { isJsonObject } from '../../../base/json-object.ts';
import { uidOf } from '../../shared/agent-tools.ts';
import type { DeviceProblem } from '../../device/driver.ts';
import { DiskWriteError, openDisk, type ContainerDisk } from '../disk/open-disk.ts';
import type { PickTools, PickInformers } from '../instance-tools.ts';
import type { InstanceReconcileState } from '../reconcile-state.ts';
import type { ImageTemplate } from '../../image/image-metadata.ts';
import type { ImageTemplateStore } from '../../image/template/image-template-store.ts';
import { TemplateError, type TemplateValue, type Variables } from '../../image/template/parse-expression.ts';
import { renderTemplate } from '../../image/template/render-template.ts';

export type TemplateDeps = PickTools<'clock' | 'driver' | 'events'> &
  PickInformers<'images' | 'profiles'> & { readonly templates: Pick<ImageTemplateStore, 'find'> };

/**
 * This file holds the UID of the instance that the templates were written for. It is on the instance's disk, so it follows
 * every copy, move and restore.
 */
const markPath = '/var/lib/muster/instance-id';
const longestWritingMs = 60_000;

/**
 * Renders the image's templates onto the disk of an instance that is about to start. A template that cannot be
 * written causes a Warning but does not block the start, because the instance must run to be repaired.
 */
export async function writeTemplates(
  { clock, driver, events, informers, templates }: TemplateDeps,
  { stored, hostName, disk: record }: InstanceReconcileState,
  signal: AbortSignal,
): Promise<DeviceProblem | undefined> {
  const {
    metadata: { namespace = defaultNamespace },
    spec,
  } = stored;
  // The host never opens the file system of a guest.
  if (spec.type === 'virtual-machine' || driver.files === undefined) return undefined;
  const origin = informers.images.get(formatKey({ namespace, name: spec.image ?? '' }));
  // A disk may have arrived after its Image was updated. The current version's templates are then the closest available.
  const known = (await templates.find(record?.imageDigest)) ?? (await findPresent(templates, origin));
  if (known?.length === 0) return undefined;
  const expansion = expandInstance(stored, (name) => informers.profiles.get(formatKey({ namespace, name })));
  if (expansion.kind === 'missing')
    return { reason: 'ProfileNotFound', message: 'one of its profiles is gone' };

  using deadline = createDeadline(clock, longestWritingMs, 'writing the templates of its image', signal);
  const disk = openDisk(driver.files, hostName, deadline.signal);
  const mark = `${uidOf(stored)}\n`;
  const found = (await disk.read(markPath, mark.length))?.toString();
  if (known === undefined && found !== mark) {
    return {
      reason: 'ImageNotHere',
      message: `image ${spec.image ?? ''}, which has its templates, is being copied to this member`,
    };
  }
  const warn = (path: string) => (error: unknown) => {
    if (!(error instanceof TemplateError || error instanceof DiskWriteError)) throw error;
    events.record(stored, 'Warning', 'TemplateFailed', `${path} was not written: ${error.message}`);
  };
  const triggers =
    found === mark ? ['start'] : ['start', ...listFirstTriggers(stored, origin, found !== undefined)];
  const about = describeInstance(stored, expansion.instance);
  for (const template of known ?? [])
    await writeOne(disk, template, triggers, about).catch(warn(template.path));
  if (found !== mark) await disk.write(markPath, mark).catch(warn(markPath));
  return undefined;
}

/** Returns the templates of the Image's current version, or undefined while that is being copied to this member. */
async function findPresent(
  templates: TemplateDeps['templates'],
  origin: Image | undefined,
): Promise<readonly ImageTemplate[] | undefined> {
  return origin?.status?.templates === undefined ? [] : templates.find(origin.status.digest);
}

/** Returns the triggers for an instance's first start. A copy of an instance that never ran also needs `create`. */
function listFirstTriggers(
  { metadata, spec, status }: Instance,
  origin: Image | undefined,
  hasRun: boolean,
): readonly string[] {
  // After a rename, skip `create` templates, which would overwrite the owner's edits. Run `copy` templates too, because most
  // images write the host name only on that trigger.
  if (status?.renamedFrom !== undefined && hasRun) return ['rename', 'copy'];
  const former = metadata.annotations?.[restoredFromAnnotation];
  if (former !== undefined && hasRun) return former === metadata.name ? [] : ['copy'];
  const isImported = origin?.metadata.annotations?.[exportedAnnotation] !== undefined;
  if (spec.from === undefined) return isImported && hasRun ? [] : ['create'];
  return hasRun ? ['copy'] : ['copy', 'create'];
}

async function writeOne(
  disk: ContainerDisk,
  { path, when, isCreateOnly, properties, text }: ImageTemplate,
  triggers: readonly string[],
  about: object,
): Promise<void> {
  const trigger = triggers.find((name) => when.includes(name));
  if (trigger === undefined || (isCreateOnly && (await disk.has(path)))) return;
  await disk.write(path, renderTemplate(text, toVariables({ ...about, trigger, path, properties })));
}

/** Uses LXD's variable names. Older images refer to the instance as `container`. */
function describeInstance(
  { metadata, spec }: Instance,
  { config, devices, security }: ExpandedInstance,
): object {
  const instance = {
    name: metadata.name,
    type: instanceType(spec),
    architecture: machine(),
    ephemeral: spec.ephemeral ?? false,
    privileged: security.privileged ?? false,
  };
  const flat = [...devices].map(([name, { type, disk, nic }]) => [name, { type, ...disk, ...nic }] as const);
  return { instance, container: instance, config, devices: Object.fromEntries(flat) };
}

function toVariables(fields: object): Variables {
  const toValue = (value: unknown): TemplateValue =>
    isJsonObject(value) ? toVariables(value) : String(value);
  return new Map(Object.entries(fields).map(([name, value]) => [name, toValue(value)]));
}
