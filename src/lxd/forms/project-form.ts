import { KeyError } from '../key-error.ts';
import { flag } from '../key-tables.ts';
import { pickDescription } from '../translate-config.ts';
import { commonReadOnlyFields, type LxdForm, type TranslationContext } from './lxd-form.ts';

/** A Namespace has no useful spec, so the result is its annotations. */
export const projectForm: LxdForm<Readonly<Record<string, string>>> = {
  fields: ['config', 'description'],
  readOnly: [...commonReadOnlyFields, 'replica_mode'],
  translate({ config = {}, description }, stored, site) {
    const given = Object.entries(config).filter(([, value]) => value !== '');
    for (const [key, value] of given) if (!key.startsWith('user.')) checkSetting(key, value, site);
    const notes = [
      ...Object.entries(pickDescription({ description })),
      ...given.filter(([key]) => key.startsWith('user.')),
    ];
    return {
      ...stored,
      ...Object.fromEntries(notes.map(([key, value]) => [`muster.dev/${key.replace(/^user\./, '')}`, value])),
    };
  },
};

/** Accepts only settings that match the fixed behavior of every namespace. Throws a `KeyError` for others. */
function checkSetting(key: string, value: string, { note }: TranslationContext): void {
  const isOn = flag().read(value);
  const refuse = (remedy: string): never => {
    throw new KeyError(['config', key], `the key "${key}" is not supported ${remedy}`);
  };
  if (/^features\.(images|profiles|storage\.volumes)$/.test(key)) {
    if (isOn !== true)
      refuse(`with the value "${value}": every namespace has its own images, profiles and volumes`);
  } else if (/^features\.(networks|networks\.zones|storage\.buckets)$/.test(key) && isOn !== undefined) {
    if (isOn === true) note(`${key} has no effect: networks belong to the cluster, and there are no buckets`);
  } else if (key !== 'restricted' || isOn !== false) {
    refuse(
      /^(limits|restricted)\b/.test(key)
        ? 'here: create a ResourceQuota or a Restriction in the namespace'
        : 'by this release',
    );
  }
}
