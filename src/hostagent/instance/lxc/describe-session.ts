import { join } from 'node:path';
import type { SessionCommand } from '../../exec/session.ts';
import { describeFileWork } from '../backend/file-work.ts';
import { InputStore } from '../backend/input-store.ts';
import { usualEnvironment } from '../backend/usual-environment.ts';
import type { FileWork, InstanceProgram, RuntimeSpec } from '../driver.ts';

/** Environment variables take precedence in this order: the caller's, the instance's, the application's. */
export function describeSession(
  directory: string,
  { name, environment, env, envFrom }: Pick<RuntimeSpec, 'env' | 'envFrom' | 'environment' | 'name'>,
  program: InstanceProgram,
  surroundings?: Pick<InstanceProgram, 'directory' | 'environment'>,
): SessionCommand {
  const { user, group, ...command } = program;
  return {
    ...command,
    ...(program.directory === undefined && surroundings && { directory: surroundings.directory }),
    environment: {
      ...usualEnvironment,
      ...surroundings?.environment,
      ...environment,
      ...program.environment,
    },
    ...((env ?? envFrom) && {
      environmentFile: {
        path: new InputStore(join(directory, name)).environmentFile,
        overrides: program.environment,
      },
    }),
    container: { directory, name, user, group },
  };
}

export function describeConsole(directory: string, name: string): SessionCommand {
  return { ...atRoot(directory, name), isConsole: true };
}

export function describeConnection(directory: string, name: string, port: number): SessionCommand {
  return { ...atRoot(directory, name), port };
}

function atRoot(directory: string, name: string): SessionCommand {
  return { words: [], environment: {}, container: { directory, name, user: 0, group: 0 } };
}

export function describeFiles(
  work: FileWork,
  place: Pick<SessionCommand, 'container' | 'rootfs'>,
): SessionCommand {
  return { words: describeFileWork(work), environment: {}, isFiles: true, ...place };
}
