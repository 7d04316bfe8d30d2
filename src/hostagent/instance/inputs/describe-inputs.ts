import { cloudInitSeedFields, type InputFields } from '../../../api/instance/inputs.ts';
import type { InputsSpec } from '../driver.ts';

/** Returns the input fields that cannot change in a running instance. The result has references, but none of their values. */
export function describeInputs({ cloudInit = {}, env, envFrom, files }: InputFields): InputsSpec {
  const seedInputs = Object.fromEntries(
    ([...cloudInitSeedFields.map(([field]) => `${field}From` as const), 'sshKeys'] as const).flatMap(
      (field) => (cloudInit[field] === undefined ? [] : [[field, cloudInit[field]]]),
    ),
  );
  return {
    ...(env && { env }),
    ...(envFrom && { envFrom }),
    ...(files && { fileDirectories: [...new Set(files.map(({ path }) => path))].toSorted() }),
    ...(Object.keys(seedInputs).length > 0 && { seedInputs }),
  };
}
