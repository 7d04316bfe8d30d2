import type { KubernetesObject } from '../../src/api/meta.ts';
import { valueAt } from '../../src/base/json-object.ts';
import { withValue, type Path } from '../model/changes.ts';
import { schemaAt, type Schema } from '../model/schema.ts';
import { spellOut } from '../model/words.ts';
import { Field, Properties, type FormHelp } from './schema-form.tsx';

export interface FormProps {
  readonly edited: KubernetesObject;
  readonly schema: Schema;
  readonly help: FormHelp;
  readonly onEdit: (edited: KubernetesObject) => void;
}

/** One field of the object, wherever it lies. */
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

/** All that people write of an object, but for its name. */
export function AllFields({ without = [], ...form }: FormProps & { readonly without?: readonly string[] }) {
  const { edited, schema, help, onEdit } = form;
  const spec = schema.properties?.['spec'];
  return (
    <>
      {spec !== undefined && (
        <Properties
          help={help}
          without={without}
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
