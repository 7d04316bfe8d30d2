import { useSignal } from '@preact/signals';
import { Eye } from 'lucide';
import { useEffect, useLayoutEffect } from 'preact/hooks';

import { secrets } from '../../src/api/builtin.ts';
import { clusters, instances, instanceSets, backupSchedules } from '../../src/api/generated/resources.ts';
import type { KubernetesObject } from '../../src/api/meta.ts';
import { valueAt } from '../../src/base/json-object.ts';
import { schemaOf } from '../api/discovery.ts';
import { requestPlan } from '../api/plan.ts';
import { describeError } from '../api/request.ts';
import { findObstacle } from '../api/rights.ts';
import { readObject } from '../api/read.ts';
import { tryWrite } from '../api/write.ts';
import type { Effects } from '../model/effects.ts';
import { toChange, type Write } from '../model/writes.ts';
import { commit } from '../objects/commit.tsx';
import { ScheduleForm } from './schedule-form.tsx';
import { SetForm } from './set-form.tsx';
import { editablePart, formatPath, isSame, listFineChanges, type Change } from '../model/changes.ts';
import { afterSaving, beginDraft, listWrites, rebase, settleClash, type Draft } from '../model/draft.ts';
import { isSameResource, referTo, type AnyResource } from '../model/kinds.ts';
import { listOwners } from '../model/owners.ts';
import type { Schema } from '../model/schema.ts';
import { formatValue } from '../model/words.ts';
import { rememberUndo } from '../objects/change.ts';
import { GitNotice } from '../objects/git-notice.tsx';
import { withOwners } from '../objects/history.tsx';
import { Button } from '../widgets/button.tsx';
import { Loading } from '../widgets/lazy.tsx';
import { Card, Notice } from '../widgets/parts.tsx';
import { attempt, report } from '../widgets/toasts.tsx';
import { ChangeTable } from './change-table.tsx';
import { InstanceForm } from './instance-form.tsx';
import { AllFields, ClusterForm } from './object-form.tsx';
import { PlanEffects } from './plan-effects.tsx';
import { keepUnsaved, readUnsaved } from './unsaved.ts';
import { ObjectEditor } from './object-editor.tsx';

interface EditProps {
  readonly resource: AnyResource;
  readonly object: KubernetesObject;
}

const forms = [
  [instances, InstanceForm],
  [instanceSets, SetForm],
  [clusters, ClusterForm],
  [backupSchedules, ScheduleForm],
] as const;

export function EditObject({ resource, object }: EditProps) {
  const { value: schema, error } = schemaOf(resource);
  if (schema === undefined)
    return error === undefined ? <Loading /> : <Notice tone="bad">{describeError(error)}</Notice>;
  const Editing = isSameResource(resource, secrets) ? SecretEditor : Editor;
  return (
    <>
      <GitNotice object={object} />
      <Editing resource={resource} object={object} schema={schema} />
    </>
  );
}

/** Lists omit a Secret's values. They are fetched when the user asks, and discarded with this view. */
function SecretEditor({ resource, object, schema }: EditProps & { readonly schema: Schema }) {
  const whole = useSignal<KubernetesObject | undefined>(undefined);
  const reveal = async (): Promise<void> => void (whole.value = await readObject(resource, object.metadata));
  useEffect(() => {
    if (whole.peek() !== undefined) attempt(reveal);
  }, [object]);
  if (whole.value !== undefined) return <Editor resource={resource} object={whole.value} schema={schema} />;
  return (
    <Button
      label="Show values"
      icon={Eye}
      whyNot={findObstacle({ verb: 'get', resource, ...object.metadata })}
      onPress={reveal}
    />
  );
}

function Editor({ resource, object, schema }: EditProps & { readonly schema: Schema }) {
  const { name, namespace } = object.metadata;
  const { draft, update, takeSaved } = useDraft(resource, object);
  const { base, edited, theirs, clashes } = draft;
  const changes = listWrites(draft);
  const obstacle = findObstacle({ verb: 'patch', resource, name, namespace });
  const onEdit = (next: KubernetesObject): void => update((now) => ({ ...now, edited: next }));
  const write = toChange(resource, object, changes);
  const save = async (): Promise<void> => {
    const saved = await commit(write, { verb: 'Save' });
    takeSaved(saved, edited);
    // An undo has to compare against the values as the API stored them.
    const made = changes.map((change) => ({ ...change, after: valueAt(saved, change.path) }));
    report({
      text: `Saved ${name}.`,
      undo: isSameResource(resource, secrets) ? undefined : rememberUndo(resource, new Map([[saved, made]])),
    });
  };
  const { plan, updatePlan } = usePlan(write, edited);
  const [, Form = AllFields] = forms.find(([one]) => isSameResource(one, resource)) ?? [];
  const unsettled = clashes.length > 0 ? 'Resolve the conflicts first.' : undefined;
  return (
    <ObjectEditor
      edited={edited}
      schema={schema}
      theirs={theirs}
      onEdit={onEdit}
      drawForm={(help) => <Form edited={edited} schema={schema} help={help} onEdit={onEdit} />}
      dryRun={
        changes.length === 0 || obstacle !== undefined ? undefined : () => tryWrite(write).then(updatePlan)
      }
      submit={{
        label: 'Save',
        whyNot: obstacle ?? unsettled ?? (changes.length === 0 ? 'No changes to save.' : undefined),
        run: save,
      }}
      onDiscard={changes.length === 0 ? undefined : () => update((now) => beginDraft(now.base))}
    >
      {clashes.map((clash) => (
        <Clash
          key={formatPath(clash.path)}
          clash={clash}
          onSettle={(winner) => update((now) => settleClash(now, clash, winner))}
        />
      ))}
      {changes.length > 0 && (
        <Changes resource={resource} object={object} changes={listFineChanges(base, edited)} />
      )}
      {changes.length > 0 && plan !== undefined && (
        <Card title="Plan">
          <PlanEffects plan={plan} />
        </Card>
      )}
    </ObjectEditor>
  );
}

/** A plan is shown only for the edit that it was computed for. */
function usePlan(write: Write, edited: KubernetesObject) {
  const known = useSignal<{ readonly plan: Effects; readonly edited: KubernetesObject } | undefined>(
    undefined,
  );
  const updatePlan = async (): Promise<void> =>
    void (known.value = { plan: await requestPlan([write]), edited });
  return { plan: isSame(known.value?.edited, edited) ? known.value?.plan : undefined, updatePlan };
}

/** The draft follows the stored object, and survives a reload with its unresolved conflicts. */
function useDraft(resource: AnyResource, object: KubernetesObject) {
  const { uid = '', resourceVersion } = object.metadata;
  const unsaved = readUnsaved(resource, uid) as Draft | undefined; // stored by `update`
  const draft = useSignal(unsaved ?? beginDraft(editablePart(object)));
  const savedVersion = useSignal(0);
  const update = (change: (now: Draft) => Draft): void => {
    const next = change(draft.peek());
    draft.value = next;
    keepUnsaved(resource, uid, listWrites(next).length > 0 ? { ...next, theirs: [] } : undefined);
  };
  useLayoutEffect(() => {
    // The watch may still deliver a version from before the user's own write.
    if (Number(resourceVersion) >= savedVersion.value) update((now) => rebase(now, editablePart(object)));
  }, [object, savedVersion.value]);
  const takeSaved = (saved: KubernetesObject, sent: KubernetesObject): void => {
    savedVersion.value = Number(saved.metadata.resourceVersion);
    update((now) => afterSaving(now, sent, editablePart(saved)));
  };
  return { draft: draft.value, update, takeSaved };
}

function Clash({
  clash: { path, after },
  onSettle,
}: {
  readonly clash: Change;
  readonly onSettle: (winner: 'mine' | 'theirs') => void;
}) {
  return (
    <div class="notice warn stack" role="alert">
      <p>
        Conflict: another client {after === undefined ? 'removed' : 'changed'} <code>{formatPath(path)}</code>
        {after === undefined ? '' : ` to ${formatValue(after)}`} while you were editing.
      </p>
      <div class="buttons">
        <Button label="Keep mine" onPress={() => onSettle('mine')} />
        <Button label="Use theirs" onPress={() => onSettle('theirs')} />
      </div>
    </div>
  );
}

function Changes({ resource, object, changes }: EditProps & { readonly changes: readonly Change[] }) {
  const reference = referTo(resource, object);
  return (
    <Card title="Changes">
      <ChangeTable changes={changes} owners={listOwners(withOwners(reference))} />
    </Card>
  );
}
