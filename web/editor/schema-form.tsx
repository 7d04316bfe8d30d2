import { useSignal } from '@preact/signals';
import { Plus, X } from 'lucide';
import type { ComponentChildren } from 'preact';
import { useId } from 'preact/hooks';

import { isJsonObject, ownProperty, asObject, type JsonObject } from '../../src/base/json-object.ts';
import { formatPath, withValue, type Path } from '../model/changes.ts';
import { formatChoice, summarize, toHint } from '../model/form-texts.ts';
import { buildBlank, listOffered, schemaAt, type Schema } from '../model/schema.ts';
import { formatValue, spellOut } from '../model/words.ts';
import { TextInput } from '../widgets/ask.tsx';
import { Button } from '../widgets/button.tsx';

/** The information that a form needs besides the schema. */
export interface FormHelp {
  /** Why the API refuses this field. */
  readonly errorAt: (path: Path) => string | undefined;
  readonly hasErrorWithin: (path: Path) => boolean;
  /** Describes a concurrent change to this field by another client. */
  readonly newsAt: (path: Path) => string | undefined;
  /** The value that applies while the field is empty, and its source. */
  readonly inheritedAt: (path: Path) => { readonly value: unknown; readonly from: string } | undefined;
  readonly suggest: (path: Path) => readonly string[] | undefined;
}

export interface FieldProps {
  readonly label: string;
  readonly path: Path;
  readonly schema: Schema;
  readonly value: unknown;
  readonly help: FormHelp;
  /** For a collapsible section: it was just added, is required, or holds a device's settings. */
  readonly startsOpen?: boolean;
  /** Undefined leaves the field out. */
  readonly onChange: (value: unknown) => void;
}

/** The control for any field of any kind. An object without a structure in its schema can be edited only in the YAML. */
export function Field(props: FieldProps) {
  const { schema } = props;
  if (schema.type !== 'array' && schema.type !== 'object') return <Scalar {...props} />;
  if (schema.type === 'object' && !schema.properties && typeof schema.additionalProperties !== 'object')
    return null;
  const Inner = schema.type === 'array' ? Items : schema.properties === undefined ? Entries : Properties;
  return (
    <Fold {...props}>
      <Inner {...props} />
    </Fold>
  );
}

/** When collapsed, summarizes the values that are set. Its fields are rendered only while open: an Instance has hundreds. */
export function Fold({
  label,
  path,
  schema,
  value,
  help,
  startsOpen = false,
  children,
}: Omit<FieldProps, 'onChange'> & { readonly children: ComponentChildren }) {
  const isOpen = useSignal(startsOpen);
  const inherited = help.inheritedAt(path);
  const error = help.errorAt(path);
  const news = help.newsAt(path);
  const summary =
    value === undefined && inherited
      ? `${summarize(inherited.value)}, from ${inherited.from}`
      : summarize(value ?? schema.default);
  return (
    <details
      class="fold"
      open={isOpen.value}
      onToggle={({ currentTarget }) => (isOpen.value = currentTarget.open)}
    >
      <summary>
        <span>{label}</span>
        {!isOpen.value && help.hasErrorWithin(path) ? (
          <span class="field-error">Contains an invalid value</span>
        ) : (
          <span class={value === undefined ? 'muted' : ''}>{summary.slice(0, 200)}</span>
        )}
      </summary>
      {isOpen.value && (
        <div class="stack">
          {schema.description && <p class="hint">{toHint(schema.description)}</p>}
          {error !== undefined && <p class="field-error">{error}</p>}
          {news !== undefined && <p class="field-news">{news}</p>}
          {children}
        </div>
      )}
    </details>
  );
}

/** Removes an object that becomes empty, so that clearing a field restores the original. */
function withField(object: unknown, key: string, value: unknown): JsonObject | undefined {
  const changed = withValue(asObject(object), [key], value);
  return Object.keys(changed).length === 0 ? undefined : changed;
}

/** The most frequently edited fields, of any kind. */
const leading = [
  'description',
  'cpus',
  'memory',
  'resources',
  'devices',
  'profiles',
  'placement',
  'snapshots',
  'cloudInit',
];

export function Properties({
  path,
  schema,
  value,
  help,
  onChange,
  without = [],
}: Omit<FieldProps, 'label'> & { readonly without?: readonly string[] }) {
  // Order: required fields, frequently edited ones, other scalars, then collapsible sections.
  const rankOf = ([key, { type }]: readonly [string, Schema]): number => {
    if (schema.required?.includes(key) === true) return -1;
    if (leading.includes(key)) return leading.indexOf(key);
    return leading.length + Number(type === 'object' || type === 'array');
  };
  const fields = listOffered(schema, path, value).filter(([key]) => !without.includes(key));
  return (
    <>
      {fields
        .toSorted((a, b) => rankOf(a) - rankOf(b))
        .map(([key, inner]) => (
          <Field
            key={key}
            help={help}
            label={spellOut(key)}
            path={[...path, key]}
            schema={inner}
            startsOpen={schema.required?.includes(key) === true || path.at(-2) === 'devices'}
            value={isJsonObject(value) ? ownProperty(value, key) : undefined}
            onChange={(changed) => onChange(withField(value, key, changed))}
          />
        ))}
    </>
  );
}

function Removable({ onRemove, ...field }: FieldProps & { readonly onRemove: () => void }) {
  return (
    <div class="removable">
      <Field {...field} schema={{ ...field.schema, description: '' }} />
      <Button label={`Remove ${field.label}`} icon={X} isIconOnly look="quiet" onPress={onRemove} />
    </div>
  );
}

function Items({ label, path, schema, value, help, onChange }: FieldProps) {
  const items: readonly unknown[] = Array.isArray(value) ? value : [];
  const inner = schema.items ?? {};
  const added = useSignal<number | undefined>(undefined);
  return (
    <>
      {items.map((item, index) => (
        <Removable
          help={help}
          label={`${label} ${index + 1}`}
          path={[...path, `${index}`]}
          schema={inner}
          value={item}
          startsOpen={index === added.value}
          onChange={(changed) => onChange(items.with(index, changed ?? buildBlank(inner)))}
          onRemove={() => onChange(items.length === 1 ? undefined : items.toSpliced(index, 1))}
        />
      ))}
      <div>
        <Button
          label={`Add to ${label.toLowerCase()}`}
          icon={Plus}
          onPress={() => {
            added.value = items.length;
            onChange([...items, buildBlank(inner)]);
          }}
        />
      </div>
    </>
  );
}

function Entries({ label, path, schema, value, help, onChange }: FieldProps) {
  const name = useSignal('');
  const id = useId();
  const added = useSignal<string | undefined>(undefined);
  const entries = asObject(value);
  const inner = schemaAt(schema, ['']) ?? {};
  const inherited = help.inheritedAt(path)?.value;
  const add = (): void => {
    added.value = name.value;
    // Start from the profile's entry, if any, because an instance's device replaces the profile's of that name entirely.
    onChange(
      withField(value, name.value, help.inheritedAt([...path, name.value])?.value ?? buildBlank(inner)),
    );
    name.value = '';
  };
  const whyNot =
    name.value === ''
      ? 'Enter a name.'
      : Object.hasOwn(entries, name.value)
        ? 'This name already exists.'
        : undefined;
  return (
    <>
      {Object.entries(entries).map(([key, entry]) => (
        <Removable
          key={key}
          help={help}
          label={key}
          path={[...path, key]}
          schema={inner}
          value={entry}
          startsOpen={key === added.value}
          onChange={(changed) => onChange(withField(value, key, changed ?? buildBlank(inner)))}
          onRemove={() => onChange(withField(value, key, undefined))}
        />
      ))}
      <div
        class="adder"
        onKeyDown={(event) => {
          if (event.key !== 'Enter' || !(event.target instanceof HTMLInputElement)) return;
          event.preventDefault();
          if (whyNot === undefined) add();
        }}
      >
        <label class="unseen" for={id}>
          Name to add to {label.toLowerCase()}
        </label>
        <TextInput
          id={id}
          value={name.value}
          placeholder="name"
          suggestions={isJsonObject(inherited) ? Object.keys(inherited) : undefined}
          onInput={({ currentTarget }) => (name.value = currentTarget.value)}
        />
        <Button label={`Add to ${label.toLowerCase()}`} icon={Plus} whyNot={whyNot} onPress={add} />
      </div>
    </>
  );
}

function Scalar({ label, path, schema, value, help, onChange }: FieldProps) {
  const id = useId();
  const error = help.errorAt(path);
  const news = help.newsAt(path);
  const inherited = help.inheritedAt(path);
  const choices =
    schema['x-muster-served'] ?? schema.enum ?? (schema.type === 'boolean' ? [true, false] : undefined);
  const text = formatValue(value);
  const common = {
    id,
    name: formatPath(path),
    value: text,
    'aria-invalid': error !== undefined,
    'aria-describedby': `${id}-hint`,
    onInput: ({ currentTarget }: { currentTarget: { value: string } }) =>
      onChange(readInput(schema, choices, currentTarget.value)),
  };
  const placeholder = formatChoice(inherited?.value ?? schema.default);
  const source = inherited === undefined ? 'default' : 'inherited';
  const isLong = text.includes('\n') || (schema.maxLength ?? 0) > 8_192;
  return (
    <div class={news === undefined ? 'field' : 'field changed'}>
      <label for={id}>{label}</label>
      {choices !== undefined ? (
        <select {...common}>
          <option value="">{placeholder === '' ? 'Default' : `${placeholder} (${source})`}</option>
          {[
            ...new Set([
              ...choices.filter((one) => inherited !== undefined || one !== schema.default),
              value ?? '',
            ]),
          ]
            .filter((choice) => choice !== '')
            .map((choice) => (
              <option value={formatValue(choice)}>{formatChoice(choice)}</option>
            ))}
        </select>
      ) : isLong ? (
        <textarea {...common} rows={6} placeholder={placeholder} spellcheck={false} />
      ) : (
        <TextInput {...common} placeholder={placeholder} suggestions={help.suggest(path)} />
      )}
      <div id={`${id}-hint`}>
        {error !== undefined && <p class="field-error">{error}</p>}
        {news !== undefined && <p class="field-news">{news}</p>}
        {inherited !== undefined && text !== '' && text !== formatValue(inherited.value) && (
          <p class="hint inherited">
            Overrides {placeholder} from {inherited.from}
          </p>
        )}
        {inherited !== undefined && text === '' && (
          <p class="hint inherited">Inherited from {inherited.from}</p>
        )}
        {schema.description && <p class="hint">{toHint(schema.description)}</p>}
      </div>
    </div>
  );
}

/** Text that is not a number stays a string, so that the API reports the error. */
function readInput(schema: Schema, choices: readonly unknown[] | undefined, text: string): unknown {
  if (text === '') return undefined;
  if (choices !== undefined) return choices.find((choice) => formatValue(choice) === text);
  const takesNumber =
    ['integer', 'number'].includes(schema.type ?? '') || schema['x-kubernetes-int-or-string'] === true;
  return takesNumber && `${Number(text)}` === text && Number.isFinite(Number(text)) ? Number(text) : text;
}
