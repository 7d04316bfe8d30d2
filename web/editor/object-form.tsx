import type { ComponentChildren } from 'preact';

import type { KubernetesObject } from '../../src/api/meta.ts';
import { valueAt } from '../../src/base/json-object.ts';
import { withValue, type Path } from '../model/changes.ts';
import { clusterLayout, type Layout, type Setting } from '../model/form-layouts.ts';
import { summarize } from '../model/form-texts.ts';
import { schemaAt, withSetting, type Schema } from '../model/schema.ts';
import { spellOut } from '../model/words.ts';
import { Field, Fold, Properties, type FormHelp } from './schema-form.tsx';

export interface FormProps {
  readonly edited: KubernetesObject;
  readonly schema: Schema;
  readonly help: FormHelp;
  readonly onEdit: (edited: KubernetesObject) => void;
}

/** One field of the object, at any path. */
export function FieldAt({ path, edited, schema, help, onEdit }: FormProps & { readonly path: Path }) {
  return (
    <Field
      path={path}
      help={help}
      schema={schemaAt(schema, path) ?? {}}
      value={valueAt(edited, path)}
      label={spellOut(path.at(-1) ?? '')}
      onChange={(value) => onEdit(withValue(edited, path, value))}
    />
  );
}

/** All user-editable fields of an object, except its name. */
export function AllFields(form: FormProps) {
  const { edited, schema, help, onEdit } = form;
  const spec = schema.properties?.['spec'];
  return (
    <>
      {spec !== undefined && (
        <Properties
          help={help}
          path={['spec']}
          schema={spec}
          value={valueAt(edited, ['spec'])}
          onChange={(value) => onEdit(withValue(edited, ['spec'], value ?? {}))}
        />
      )}
      <Properties
        help={help}
        schema={schema}
        path={[]}
        value={edited}
        without={['apiVersion', 'kind', 'metadata', 'spec']}
        onChange={(value) => onEdit(withValue(edited, [], value))}
      />
      <FieldAt {...form} path={['metadata', 'labels']} />
      <FieldAt {...form} path={['metadata', 'annotations']} />
    </>
  );
}

export function SettingField({
  setting,
  edited,
  schema,
  help,
  onEdit,
}: FormProps & { readonly setting: Setting }) {
  const path = setting.path.split('.');
  const { label, hint, default: fallback } = setting;
  return (
    <Field
      label={label}
      path={path}
      help={help}
      schema={{
        ...schemaAt(schema, path),
        default: fallback,
        ...(hint !== undefined && { description: hint }),
      }}
      value={valueAt(edited, path)}
      onChange={(value) => onEdit(withSetting(edited, path, value))}
    />
  );
}

interface SectionsProps extends FormProps {
  readonly layout: Layout;
  readonly openCount?: number;
  readonly isOffered?: (setting: Setting) => boolean;
  /** By the title of a section, what follows its settings. */
  readonly footers?: Readonly<Record<string, ComponentChildren>>;
}

/** A collapsed section lists the settings in it that have a value. */
export function Sections({
  layout,
  openCount = 0,
  isOffered = () => true,
  footers = {},
  ...form
}: SectionsProps) {
  const { edited, help } = form;
  const pathOf = ({ path }: Setting): Path => path.split('.');
  const isSet = (setting: Setting): boolean => summarize(valueAt(edited, pathOf(setting))) !== '';
  return (
    <>
      {Object.entries(layout).map(([title, settings], index) => (
        <Fold
          key={title}
          label={title}
          path={[]}
          schema={{}}
          value={settings.filter(isSet).map(({ label }) => label)}
          startsOpen={index < openCount}
          help={{
            ...help,
            errorAt: () => undefined,
            hasErrorWithin: () => settings.some((one) => help.hasErrorWithin(pathOf(one))),
          }}
        >
          <div class="setting-grid">
            {settings
              .filter((one) => isOffered(one) || isSet(one))
              .map((setting) => (
                <SettingField key={setting.path} {...form} setting={setting} />
              ))}
          </div>
          {footers[title]}
        </Fold>
      ))}
    </>
  );
}

export function ClusterForm(form: FormProps) {
  return <Sections {...form} layout={clusterLayout} openCount={3} />;
}
