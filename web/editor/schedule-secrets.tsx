import { KeyRound } from 'lucide';

import { secrets } from '../../src/api/builtin.ts';
import { systemNamespace } from '../../src/api/names.ts';
import { asText, valueAt } from '../../src/base/json-object.ts';
import { findObstacle } from '../api/rights.ts';
import { withValue } from '../model/changes.ts';
import { create } from '../objects/commit.tsx';
import { ask } from '../widgets/ask.tsx';
import { Button, Command } from '../widgets/button.tsx';
import type { FormProps } from './object-form.tsx';

type SecretField = 'credentialsSecretName' | 'keySecretName';

const offers = {
  credentialsSecretName: { label: 'Enter S3 credentials', open: askForCredentials },
  keySecretName: { label: 'Generate an encryption key', open: askToKeepKey },
};

/** Offers to create the Secret, unless the schedule names one already. */
export function NewSecretButton({ field, ...form }: FormProps & { readonly field: SecretField }) {
  if (asText(valueAt(form.edited, ['spec', field])) !== '') return null;
  const { label, open } = offers[field];
  const whyNot = findObstacle({ verb: 'create', resource: secrets, namespace: systemNamespace });
  return (
    <div class="buttons">
      <Button label={label} icon={KeyRound} whyNot={whyNot} onPress={() => open(form)} />
    </div>
  );
}

function askForCredentials(form: FormProps): void {
  ask({
    title: 'Enter S3 credentials',
    prompts: [
      { name: 'accessKeyId', label: 'Access key ID' },
      { name: 'secretAccessKey', label: 'Secret access key', type: 'password' },
      promptForName(form, 's3'),
    ],
    confirm: 'Store credentials',
    run: ({ values: { name, accessKeyId, secretAccessKey } }) =>
      store(form, 'credentialsSecretName', name, {
        accessKeyId: accessKeyId.trim(),
        secretAccessKey: secretAccessKey.trim(),
      }),
  });
}

/** The key is shown before it is stored, so that no backup can have a key which the user has never seen. */
async function askToKeepKey(form: FormProps): Promise<void> {
  const key = await (await import('age-encryption')).generateX25519Identity();
  ask({
    title: 'Generate an encryption key',
    text: (
      <>
        <p>
          <strong>Keep a copy outside the cluster.</strong> If the cluster is lost, its backups cannot be
          restored without this key.
        </p>
        <Command text={key} />
        <p>
          <a href={`data:text/plain,${key}%0A`} download="backup.key">
            Download backup.key
          </a>
        </p>
      </>
    ),
    prompts: [promptForName(form, 'key')],
    confirm: 'I have a copy; use this key',
    run: ({ values: { name } }) => store(form, 'keySecretName', name, { key: `${key}\n` }),
  });
}

function promptForName({ edited }: FormProps, suffix: string) {
  const initial = `${edited.metadata.name || 'backup'}-${suffix}`;
  const hint = `It is created in ${systemNamespace} now, and stays if the schedule is discarded or deleted.`;
  return { name: 'name', label: 'Name of the Secret', initial, hint } as const;
}

/** Creates the Secret, and so never replaces the key of earlier backups. */
async function store(
  { edited, onEdit }: FormProps,
  field: SecretField,
  name: string,
  stringData: Readonly<Record<string, string>>,
): Promise<void> {
  await create(secrets, { metadata: { name, namespace: systemNamespace }, stringData });
  const named = withValue(edited, ['spec', field], name);
  onEdit(field === 'keySecretName' ? withValue(named, ['spec', 'encryption'], undefined) : named);
}
