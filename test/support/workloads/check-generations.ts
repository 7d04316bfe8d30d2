import assert from 'node:assert/strict';
import { isApiError } from '../../../src/api/api-error.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import { neverAborted } from '../build-objects.ts';
import { eventually } from '../eventually.ts';
import { listStaleReports } from '../generations.ts';
import { readDefinitions } from '../kinds.ts';
import type { GitSite } from '../members/git-site.ts';
import { buildPatches, listSpecEdits } from './list-spec-edits.ts';

const schemas = new Map(readDefinitions().map(({ kind }) => [kind.kind, kind.schema]));
/** Shorter than the periodic passes of controllers and agents, which would hide a missing trigger. */
const promptMs = 15_000;

/**
 * Makes the edits that the object's CRD suggests, and undoes each. After every write, the whole status must reach the new
 * generation. Returns how many edits were accepted.
 */
export async function checkGenerations(
  site: GitSite,
  object: KubernetesObject,
  editsMax = Infinity,
): Promise<number> {
  const schema = schemas.get(object.kind);
  if (schema === undefined) return 0;
  const resource = await site.resourceOf(object);
  const expectCurrent = (what: string) =>
    eventually(`status of ${object.kind} ${object.metadata.name} after ${what}`, promptMs, async () =>
      assert.deepEqual(listStaleReports((await site.get(object)) ?? assert.fail('it is gone')), []),
    );
  async function tryPatch(patch: object): Promise<boolean> {
    try {
      await site.api.mergePatch(resource, object.metadata, patch, {}, neverAborted);
    } catch (error) {
      if (isApiError(error, 'Invalid', 'Forbidden')) return false;
      throw error;
    }
    await expectCurrent(JSON.stringify(patch));
    return true;
  }
  await expectCurrent('its creation');
  let accepted = 0;
  for (const edit of listSpecEdits(object, schema)) {
    const [change, undo] = buildPatches(object, edit);
    if (accepted === editsMax || !(await tryPatch(change))) continue;
    accepted += 1;
    await tryPatch(undo);
  }
  return accepted;
}
