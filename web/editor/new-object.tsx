import { useSignal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';

import { instances, instanceSets, backupSchedules } from '../../src/api/generated/resources.ts';
import type { KubernetesObject } from '../../src/api/meta.ts';
import { readQuery, openObject } from '../api/address.ts';
import { schemaOf } from '../api/discovery.ts';
import { namespaceForNew } from '../api/namespace.ts';
import { describeError } from '../api/request.ts';
import { findObstacle } from '../api/rights.ts';
import { tryWrite } from '../api/write.ts';
import { toCreate } from '../model/writes.ts';
import { create } from '../objects/commit.tsx';
import { ScheduleForm } from './schedule-form.tsx';
import { SetForm } from './set-form.tsx';
import { isSameResource, type AnyResource } from '../model/kinds.ts';
import { buildBlank, type Schema } from '../model/schema.ts';
import { spellWithin } from '../model/words.ts';
import { Loading } from '../widgets/lazy.tsx';
import { Notice, PageHead } from '../widgets/parts.tsx';
import { InstanceForm } from './instance-form.tsx';
import { createInstance, proposeInstance } from './new-instance.ts';
import { AllFields, FieldAt, type FormProps } from './object-form.tsx';
import { keepUnsaved, readUnsaved } from './unsaved.ts';
import { ObjectEditor } from './object-editor.tsx';

export function NewObject({ resource }: { readonly resource: AnyResource }) {
  const { value: schema, error } = schemaOf(resource);
  const proposed =
    schema && (isSameResource(resource, instances) ? proposeInstance() : proposeBlank(resource, schema));
  return (
    <div class="page">
      <PageHead title={`New ${spellWithin(resource.kind)}`} />
      {schema !== undefined && proposed !== undefined ? (
        <CreateForm resource={resource} schema={schema} proposed={proposed} />
      ) : error === undefined ? (
        <Loading />
      ) : (
        <Notice tone="bad">{describeError(error)}</Notice>
      )}
    </div>
  );
}

function proposeBlank({ apiVersion, kind, namespaced }: AnyResource, schema: Schema): KubernetesObject {
  const metadata = { name: '', ...(namespaced ? { namespace: namespaceForNew() } : {}) };
  const { metadata: _metadata, ...required } = buildBlank(schema) as Record<string, unknown>; // the schema is that of an object
  return Object.assign({ apiVersion, kind, metadata }, required, { apiVersion, kind });
}

interface MakerProps {
  readonly resource: AnyResource;
  readonly schema: Schema;
  readonly proposed: KubernetesObject;
}

function CreateForm({ resource, schema, proposed }: MakerProps) {
  const first = useRef(proposed).current;
  // A separate draft per image and source instance, so that this link does not restore an unrelated draft.
  const id = useRef([first.metadata.namespace, readQuery('image'), readQuery('from')].join('/')).current;
  const state = useSignal((readUnsaved(resource, id) as KubernetesObject | undefined) ?? first); // stored by `onEdit`
  const edited = state.value;
  const onEdit = (next: KubernetesObject): void => {
    state.value = next;
    keepUnsaved(resource, id, next === first ? undefined : next);
  };
  useEffect(() => document.querySelector<HTMLInputElement>('[name="metadata.name"]')?.select(), []);
  const isInstance = isSameResource(resource, instances);
  const make = (isDryRun: boolean): Promise<KubernetesObject> => {
    if (isInstance) return createInstance(edited, isDryRun);
    return isDryRun ? tryWrite(toCreate(resource, edited)) : create(resource, edited);
  };
  const { name, namespace } = edited.metadata;
  const whyNot =
    findObstacle({ verb: 'create', resource, namespace }) ?? (name ? undefined : 'Enter a name.');
  const run = async (): Promise<void> => {
    const made = await make(false);
    keepUnsaved(resource, id, undefined);
    openObject(resource, made);
  };
  const Form = isInstance ? InstanceForm : PlainForm;
  return (
    <ObjectEditor
      edited={edited}
      schema={schema}
      onEdit={onEdit}
      drawForm={(help) => (
        <Form edited={edited} schema={schema} help={help} onEdit={onEdit} resource={resource} isNew />
      )}
      dryRun={whyNot === undefined ? () => make(true) : undefined}
      submit={{ label: 'Create', whyNot, run }}
      onDiscard={edited === first ? undefined : () => onEdit(first)}
    />
  );
}

function PlainForm({ resource, ...form }: FormProps & { readonly resource: AnyResource }) {
  const forms = [
    [instanceSets, SetForm],
    [backupSchedules, ScheduleForm],
  ] as const;
  const Fields = forms.find(([kind]) => isSameResource(resource, kind))?.[1] ?? AllFields;
  return (
    <>
      <FieldAt {...form} path={['metadata', 'name']} />
      {resource.namespaced && <FieldAt {...form} path={['metadata', 'namespace']} />}
      <Fields {...form} />
    </>
  );
}
