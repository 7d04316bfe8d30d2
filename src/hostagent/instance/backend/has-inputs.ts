import type { InputsSpec } from '../driver.ts';

export function hasEnvOrFileInputs({ env, envFrom, fileDirectories, seedInputs }: InputsSpec = {}): boolean {
  return (env ?? envFrom ?? fileDirectories ?? seedInputs) !== undefined;
}
