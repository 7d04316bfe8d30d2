import { dirname, join } from 'node:path';
import type { Clock } from '../../base/clock.ts';
import { describeError } from '../../base/describe-error.ts';
import type { Logger } from '../../base/logger.ts';
import { anonymousUser } from '../authn/user.ts';
import type { HttpResponse } from '../http/response.ts';
import type { Exchange } from '../http/exchange.ts';
import { type AuditedResponse, buildAuditEvent, buildCascadeDeleteEvent } from './audit-event.ts';
import { type AuditLevel, type AuditPolicy, auditLevelOf } from './audit-policy.ts';
import { defaultAuditPolicy } from './default-audit-policy.ts';
import { type LineFileOptions, createLineFile } from './line-file.ts';
import { maskOldEntries } from './mask-old-entries.ts';

export interface AuditOptions extends LineFileOptions {
  readonly policy?: AuditPolicy;
}

/** The audit log, which records who did what, when, from where, and with which outcome. */
export interface AuditLog {
  levelOf(exchange: Exchange): AuditLevel;
  /** Called when a long-running response starts, such as that of a shell. */
  recordStart(exchange: Exchange, code: number, receivedMs: number): void;
  /** Called once, when the response ends. */
  record(exchange: Exchange, code: number, answer: HttpResponse | undefined, receivedMs: number): void;
  close(): Promise<void>;
}

export interface AuditDeps {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly dropped: (lines: number) => void;
}

const closeMs = 2_000;

export const noAuditLog: AuditLog = {
  levelOf: () => 'None',
  recordStart: () => undefined,
  record: () => undefined,
  close: () => Promise.resolve(),
};

/** Anyone who reaches the port can fill a log, so requests without a login have one of their own, and displace no others. */
export function toUnauthenticatedLog(log: LineFileOptions): LineFileOptions {
  return { ...log, path: join(dirname(log.path), 'unauthenticated.log'), maxBackups: 1 };
}

export function createAuditLog(options: AuditOptions, { clock, logger, dropped }: AuditDeps): AuditLog {
  const prepared = maskOldEntries(options).catch((error: unknown) => {
    logger.warn({ cause: describeError(error) }, 'cannot remove the values of variables from the audit log');
  });
  const authenticated = createLineFile(options, { logger, dropped, prepared });
  const unauthenticated = createLineFile(toUnauthenticatedLog(options), { logger, dropped });
  const { policy = defaultAuditPolicy } = options;
  const levelOf = ({ log, info }: Exchange): AuditLevel =>
    auditLevelOf(policy, { user: log.requester ?? log.sender ?? anonymousUser, info });
  const write = (
    stage: string,
    exchange: Exchange,
    answer: Omit<AuditedResponse, 'level' | 'nowMs'>,
  ): void => {
    const level = levelOf(exchange);
    if (level === 'None') return;
    const event = buildAuditEvent(exchange, { ...answer, level, nowMs: clock.now() });
    const { name } = exchange.log.sender ?? anonymousUser;
    const file = name === anonymousUser.name ? unauthenticated : authenticated;
    file.write(JSON.stringify({ ...event, stage }));
    for (const dependent of exchange.log.dependents ?? [])
      file.write(JSON.stringify(buildCascadeDeleteEvent(event, exchange, dependent)));
  };
  return {
    levelOf,
    recordStart(exchange, code, receivedMs) {
      write('ResponseStarted', exchange, { code, receivedMs });
    },
    record(exchange, code, answer, receivedMs) {
      const sent = answer === undefined ? {} : { contentType: answer.contentType, body: answer.body };
      write('ResponseComplete', exchange, { code, receivedMs, ...sent });
    },
    async close() {
      const isFlushed = new AbortController();
      // A hung disk must not keep the member from stopping.
      const waitLimit = clock.sleep(closeMs, isFlushed.signal).catch(() => undefined);
      await Promise.race([Promise.all([authenticated.flush(), unauthenticated.flush()]), waitLimit]);
      isFlushed.abort();
    },
  };
}
