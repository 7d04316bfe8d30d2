import { useSignal } from '@preact/signals';
import { useId } from 'preact/hooks';

import { imageType } from '../../src/api/defaults.ts';
import { imageRemotes, images, networks, storagePools } from '../../src/api/generated/resources.ts';
import { vmDefaults } from '../../src/api/instance/machines.ts';
import { driverHas } from '../../src/api/storage/driver-capabilities.ts';
import { valueAt } from '../../src/base/json-object.ts';
import { getObject, listNames, listObjects } from '../api/objects.ts';
import { suggestRemoteImages } from '../api/remote-images.ts';
import { withValue } from '../model/changes.ts';
import { instanceLayout, spec } from '../model/form-layouts.ts';
import { findPrimaryDevice, withDeviceField, type PrimaryDevice } from '../model/primary-devices.ts';
import { withSetting } from '../model/schema.ts';
import { formatSize, formatValue } from '../model/words.ts';
import { Card, Facts } from '../widgets/parts.tsx';
import { listProfilesOf } from './form-help.ts';
import { FieldAt, Sections, SettingField, type FormProps } from './object-form.tsx';
import { Field } from './schema-form.tsx';
import { readLimits } from '../api/limits.ts';
import { LimitsCard } from '../objects/limits-card.tsx';

export const defaultRemoteImage = 'images:debian/13';

interface InstanceFormProps extends FormProps {
  readonly isNew?: boolean;
  /** For the template of a set, which has no name, and whose image can change. */
  readonly isTemplate?: boolean;
}

/** The common settings first, the rest in collapsed sections. */
export function InstanceForm({ isNew = false, isTemplate = false, ...form }: InstanceFormProps) {
  const { edited } = form;
  const type = valueAt(edited, ['spec', 'type']) ?? 'container';
  const isVm = type === 'virtual-machine';
  const { namespace } = edited.metadata;
  // A LimitRange gives its defaults only to a new instance.
  const { defaults } = readLimits(isNew || isTemplate ? namespace : undefined);
  const limit = (name: 'cpu' | 'memory', ofVm: string): string =>
    defaults[name] ?? (isVm ? ofVm : 'Unlimited');
  const profiles = listProfilesOf(edited);
  const disk = findPrimaryDevice('disk', edited, profiles);
  const nic = findPrimaryDevice('nic', edited, profiles);
  const pool = formatValue(valueAt(disk.own ?? disk.inherited, ['disk', 'pool']));
  const { driver, dir } = getObject(storagePools, pool)?.spec ?? {};
  const needsQuotas =
    !isVm && driver !== undefined && !driverHas(driver, 'ownQuotas') && dir?.optionalQuotas !== true;
  return (
    <>
      <Card title={isTemplate ? 'Template' : 'General'}>
        <div class="setting-grid">
          {isTemplate && <ImagePicker {...form} isLocalOnly />}
          {isNew && (
            <>
              <FieldAt {...form} path={['metadata', 'name']} />
              <FieldAt {...form} path={['metadata', 'namespace']} />
              <ImagePicker {...form} />
              <SettingField {...form} setting={spec('type', 'Type', 'container', '')} />
              <SettingField {...form} setting={spec('running', 'Start after creation', true, '')} />
            </>
          )}
          {!isNew && !isTemplate && (
            <Facts
              facts={[
                ['Type', isVm ? 'Virtual machine' : 'Container'],
                ['Image', formatValue(valueAt(edited, ['spec', 'image']))],
                ['Storage pool', pool],
              ]}
            />
          )}
          <div class="full-width">
            <SettingField {...form} setting={spec('description', 'Description', undefined, '')} />
          </div>
        </div>
      </Card>
      <Card title="Resources">
        <div class="setting-grid">
          <SettingField
            {...form}
            setting={spec('resources.cpus', 'CPUs', limit('cpu', `${vmDefaults.cpus}`), '')}
          />
          <SettingField
            {...form}
            setting={spec(
              'resources.memory',
              'Memory',
              limit('memory', formatBytes(vmDefaults.memoryBytes)),
              'Such as 512MiB or 4GiB.',
            )}
          />
          <DeviceField
            {...form}
            device={disk}
            field="size"
            label="Root disk size"
            hint={`Such as 20GiB.${needsQuotas ? ` Pool ${pool} needs project quotas for that; without them, leave it empty.` : ''}`}
            fallback="Pool default"
          />
          {(isNew || isTemplate) && (
            <DeviceField
              {...form}
              device={disk}
              field="pool"
              label="Storage pool"
              choices={listNames(storagePools)}
            />
          )}
          <DeviceField
            {...form}
            device={nic}
            field="network"
            label="Network"
            choices={listNames(networks)}
            fallback="None"
          />
          {isNew && <SshKey {...form} />}
        </div>
      </Card>
      <LimitsCard namespace={namespace} />
      <Sections
        {...form}
        layout={instanceLayout}
        isOffered={({ only = type, path }) =>
          only === type && !(isTemplate && path === 'metadata.annotations')
        }
      />
    </>
  );
}

function formatBytes(bytes: number): string {
  return formatSize(bytes).replace(/(\.0)? /, '');
}

const imagePath = ['spec', 'image'];
// This marker cannot collide with an image, because it is not a valid image name.
const other = ':';

/** The images of the namespace, or a text field for any other. */
function ImagePicker({
  edited,
  help,
  onEdit,
  isLocalOnly = false,
}: FormProps & { readonly isLocalOnly?: boolean }) {
  const id = useId();
  const isTyping = useSignal(false);
  const local = listObjects(images, edited.metadata.namespace).items;
  const image = formatValue(valueAt(edited, imagePath));
  const isOther = isTyping.value || (image !== '' && !local.some(({ metadata }) => metadata.name === image));
  const choose = (name: string): void => {
    isTyping.value = false;
    const chosen = local.find(({ metadata }) => metadata.name === name);
    const type = name === '' ? 'virtual-machine' : chosen?.spec.type;
    const remote = listNames(imageRemotes).includes('images') ? defaultRemoteImage : 'REMOTE:ALIAS';
    onEdit(
      name === other
        ? withValue(edited, imagePath, remote)
        : withValue(withValue(edited, imagePath, name || undefined), ['spec', 'type'], type),
    );
  };
  const error = isOther ? undefined : help.errorAt(imagePath);
  return (
    <div class="full-width stack">
      <div class="field">
        <label for={id}>Image</label>
        <select
          id={id}
          value={isOther ? other : image}
          aria-invalid={error !== undefined}
          onInput={({ currentTarget }) => choose(currentTarget.value)}
        >
          {local.map((one) => (
            <option key={one.metadata.name} value={one.metadata.name}>
              {[
                one.metadata.name,
                imageType(one) === 'container' ? 'container' : 'VM',
                formatSize(one.status?.sizeBytes),
                one.spec.description?.slice(0, 60),
              ]
                .filter(Boolean)
                .join(' · ')}
            </option>
          ))}
          {(isOther || !isLocalOnly) && <option value={other}>Remote image…</option>}
          <option value="">No image (empty VM)</option>
        </select>
        {error !== undefined && <p class="field-error">{error}</p>}
      </div>
      {isOther && (
        <Field
          label="Remote image"
          path={imagePath}
          value={image}
          schema={{
            description: `REMOTE:ALIAS, such as ${defaultRemoteImage}. Type a remote and a colon to list its images.`,
          }}
          // Opening the form must not contact a remote.
          help={{ ...help, suggest: () => suggestRemoteImages({ image: isTyping.value ? image : '' }) }}
          onChange={(value) => {
            isTyping.value = true;
            onEdit(withValue(edited, imagePath, value));
          }}
        />
      )}
    </div>
  );
}

interface DeviceFieldProps extends FormProps {
  readonly device: PrimaryDevice;
  readonly field: string;
  readonly label: string;
  readonly hint?: string;
  readonly fallback?: string;
  /** Empty if the user may not list them; the name is then typed. */
  readonly choices?: readonly string[];
}

function DeviceField({
  edited,
  help,
  onEdit,
  device,
  field,
  label,
  hint = '',
  fallback,
  choices = [],
}: DeviceFieldProps) {
  const { type, name, own } = device;
  const path = ['spec', 'devices', name];
  const value = valueAt(own, [type, field]);
  // An instance's own device inherits nothing from the profile's.
  const inherits = own === undefined || value !== undefined;
  return (
    <Field
      label={label}
      path={[...path, type, field]}
      value={value}
      schema={{ description: hint, default: fallback, ...(choices.length > 0 && { enum: choices }) }}
      help={inherits ? help : { ...help, inheritedAt: () => undefined }}
      onChange={(changed) => onEdit(withSetting(edited, path, withDeviceField(device, field, changed)))}
    />
  );
}

const userData = ['spec', 'cloudInit', 'userData'];
const keyConfig = /^#cloud-config\nssh_authorized_keys:\n {2}- (".*")\n$/;

/** Hidden when the user data holds anything but this key. */
function SshKey({ edited, help, onEdit }: FormProps) {
  const written = valueAt(edited, userData);
  const [, key] = (typeof written === 'string' && keyConfig.exec(written)) || [];
  if (written !== undefined && key === undefined) return null;
  return (
    <Field
      help={help}
      label="SSH public key"
      path={['ssh-key']}
      value={key?.slice(1, -1)}
      schema={{ description: 'Requires an image with cloud-init.' }}
      onChange={(value) => {
        const text = typeof value === 'string' ? value.replace(/["\\]/g, '') : '';
        const config = `#cloud-config\nssh_authorized_keys:\n  - "${text}"\n`;
        onEdit(withSetting(edited, userData, text === '' ? undefined : config));
      }}
    />
  );
}
