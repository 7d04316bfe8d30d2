import { builtInKind } from './built-in-kind.ts';
import { field, resourceSchema } from './schema-parts.ts';

export const serviceAccountKind = builtInKind({
  kind: 'ServiceAccount',
  shortNames: ['sa'],
  schema: resourceSchema('An identity for programs, with role bindings and tokens.', {
    secrets: field.keyedList(
      'Secrets that belong to the account; informational only.',
      field.object('A reference.', { 'name!': field.text('Name of the Secret.') }),
      'name',
    ),
    imagePullSecrets: field.list(
      'Accepted for compatibility; not used to pull images.',
      field.object('A reference.', { name: field.text('Name of the Secret.') }),
    ),
    automountServiceAccountToken: field.flag('Accepted for compatibility; no token is mounted.'),
  }),
});
