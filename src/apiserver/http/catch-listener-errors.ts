import type { EventEmitter } from 'node:events';
import { describeStack } from '../../base/describe-error.ts';
import type { Logger } from '../../base/logger.ts';

/**
 * An exception in an event listener passes uncaught through Node's code and ends the process. This catches exceptions in
 * all of the server's listeners, including Node's own, and destroys only the affected connection, session or request.
 */
export function catchListenerErrors(server: EventEmitter, logger: Logger): void {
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
