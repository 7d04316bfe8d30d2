import { isDeepStrictEqual } from 'node:util';

import type { KubernetesObject } from '../../../src/api/meta.ts';
import type { Resource } from '../../../src/api/resource.ts';
import { desiredStateOf } from '../../../src/runtime/commit.ts';
import { isAloneOn } from '../checks/check-promises.ts';
import { isRefusedForGit, type Run } from '../history/run.ts';
import type { Command, Promised } from '../record/recording.ts';

/** What a command does to an object that may be declared. */
export interface Edit {
  readonly resource: Resource<KubernetesObject>;
  readonly name: string;
  /** The same change as a merge patch, or null if the object is gone afterwards. */
  readonly patch: object | null;
  /** The manual promises that it lasts under a foreign tool too. */
  readonly isLasting?: boolean;
}

/** Runs a command that writes a declared field. Under Git it is never an edit: it is refused, or its effect lasts. */
export async function tryEdit<T extends KubernetesObject>(
  run: Run,
  line: string,
  { resource, name, patch, isLasting = false }: Edit,
  promised?: Promised<T>,
): Promise<Command> {
  const { manifests, recording, observer } = run;
  const declaration = manifests?.find(resource, name);
  if (manifests === undefined || declaration?.manifest === undefined) {
    // It may be declared before the command has ended.
    return run.muster(line, promised, (command) => declaration?.noteEdit(command));
  }
  const mustLast =
    (manifests.tool === 'git' || isLasting) &&
    declaration.isUnedited(performance.now(), manifests.findUid(declaration.manifest));
  const command = await run.muster(line, promised, (begun) => mustLast || declaration.noteEdit(begun));
  if (mustLast) recording.lasting.push({ command, resource, name, patch });
  if (!isRefusedForGit(command)) return command;
  const [before, ...later] = observer
    .during(resource, name, command.startMs, command.endMs)
    .map((one) => one && desiredStateOf(one));
  if (mustLast && isAloneOn(recording, command, name) && later.some((one) => !isDeepStrictEqual(one, before)))
    run.report(4, 'refused change', `"${command.text}" was refused, but changed ${resource.kind} ${name}`);
  return command;
}

/** Where Git refuses the command, a commit makes the same change. A deleted object leaves the manifests. */
export async function runEdit<T extends KubernetesObject>(
  run: Run,
  line: string,
  edit: Edit,
  promised?: Promised<T>,
): Promise<Command> {
  const { manifests } = run;
  const { resource, name, patch } = edit;
  const command = await tryEdit(run, line, edit, promised);
  if (manifests?.find(resource, name).manifest === undefined) return command;
  if (patch !== null) return isRefusedForGit(command) ? manifests.patch(resource, name, patch) : command;
  await manifests.withdraw(resource, name);
  return isRefusedForGit(command) ? tryEdit(run, line, edit, promised) : command;
}
