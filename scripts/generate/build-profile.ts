// A Profile's settings are those of an Instance. An InstanceSet's template is validated as an Instance, and needs no copy.

/** The fields of an Instance's spec that a Profile has too. */
const sharedFields = [
  ...[
    'description',
    'evacuation',
    'snapshots',
    'resources',
    'cloudInit',
    'env',
    'envFrom',
    'files',
    'readiness',
  ],
  ...['backup', 'liveness', 'boot', 'security', 'linux', 'raw', 'migration', 'config', 'devices'],
];
const fieldIndent = 16;

/** Returns the text of `crds/profile.yaml`, with its settings copied from that of `crds/instance.yaml`. */
export function buildProfile(instance: string, profile: string): string {
  const spec = findBlock(instance, 'spec', fieldIndent - 4);
  const fields = sharedFields.map((name) => {
    const block = findBlock(spec, name, fieldIndent);
    // In a profile, it would make an instance start after itself.
    return name === 'boot' ? block.replace(findBlock(block, 'after', fieldIndent + 4), '') : block;
  });
  const generated = /(?<=# Generated from instance\.yaml[^\n]*\n).*?(?=^ {12}status:$)/ms;
  if (!generated.test(profile))
    throw new Error('crds/profile.yaml lacks the comment that begins its generated part');
  return profile.replace(generated, () => fields.join(''));
}

function findBlock(text: string, key: string, indent: number): string {
  const [block] = new RegExp(`^ {${indent}}${key}:\\n(?:(?: {${indent + 1}}.*)?\\n)*`, 'm').exec(text) ?? [];
  if (block === undefined) throw new Error(`crds/instance.yaml has no field ${key}`);
  return block;
}
