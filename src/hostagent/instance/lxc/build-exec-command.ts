import { join } from 'node:path';
import type { SessionCommand } from '../../exec/session.ts';
import { buildFileOperationArgs } from '../backend/file-work.ts';
import { SecretFilesTmpfs } from '../backend/secret-files-tmpfs.ts';
import { defaultExecEnvironment } from '../backend/default-exec-environment.ts';
import type { FileOperation, InstanceProgram, RuntimeSpec } from '../driver.ts';

/** Environment variables take precedence in this order: the caller's, the instance's, the application's. */
export function buildExecCommand(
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
      ...defaultExecEnvironment,
      ...surroundings?.environment,
      ...environment,
      ...program.environment,
    },
    ...((env ?? envFrom) && {
      environmentFile: {
        path: new SecretFilesTmpfs(join(directory, name)).environmentFile,
        overrides: program.environment,
      },
    }),
    container: { directory, name, user, group },
  };
}

export function buildConsoleCommand(directory: string, name: string): SessionCommand {
  return { ...atRoot(directory, name), isConsole: true };
}

export function buildPortForwardCommand(directory: string, name: string, port: number): SessionCommand {
  return { ...atRoot(directory, name), port };
}

function atRoot(directory: string, name: string): SessionCommand {
  return { words: [], environment: {}, container: { directory, name, user: 0, group: 0 } };
}

export function buildFileAccessCommand(
  work: FileOperation,
  place: Pick<SessionCommand, 'container' | 'rootfs'>,
): SessionCommand {
  return { words: buildFileOperationArgs(work), environment: {}, isFiles: true, ...place };
}
