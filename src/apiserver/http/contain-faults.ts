import type { EventEmitter } from 'node:events';
import { describeStack } from '../../base/describe-error.ts';
import type { Logger } from '../../base/logger.ts';

/**
 * What a listener throws passes through Node's code, where nobody catches it, and ends the process. So a fault that a
 * connection, a session or a request brings about in any listener of the server, Node's own ones included, costs just
 * that one.
 */
export function containFaults(server: EventEmitter, logger: Logger): void {
  const emit = server.emit.bind(server);
  server.emit = (event: string | symbol, ...about: unknown[]): boolean => {
    try {
      return emit(event, ...about);
    } catch (error) {
      logger.error(
        { event: String(event), error: describeStack(error) },
        'closed a connection after an internal error',
      );
      for (const one of about) if (isDestroyable(one)) one.destroy();
      return true;
    }
  };
}

function isDestroyable(value: unknown): value is { destroy(): void } {
  return (
    typeof value === 'object' && value !== null && 'destroy' in value && typeof value.destroy === 'function'
  );
}
