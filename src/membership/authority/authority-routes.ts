import { apiError } from '../../api/api-error.ts';
import {
  authorityPath,
  rotateAuthorityPath,
  type CaResponse,
  type RotationResponse,
  type RotationRequest,
} from '../../api/cluster/authority.ts';
import { jsonResponse, type HttpResponse } from '../../apiserver/http/response.ts';
import type { Exchange } from '../../apiserver/http/exchange.ts';
import { readBody } from '../../apiserver/http/request-body.ts';
import type { ExtraRoute } from '../../apiserver/paths/extra-route.ts';
import { parseSmallJson } from '../../base/json-limits.ts';
import type { Logger } from '../../base/logger.ts';
import { beginRotation, cancelRotation, type ChangeRotationDeps } from './change-rotation.ts';
import { rotationWithoutKeys, type CaRotation } from './rotation-record.ts';
import type { CurrentCaHolder } from './current-ca-holder.ts';

export interface AuthorityRoutesDeps extends ChangeRotationDeps {
  readonly authority: CurrentCaHolder;
  readonly logger: Logger;
}

const longestSeconds = 366 * 24 * 3_600;

/** Creates a public route that returns the trusted CAs, and an RBAC-protected route that controls their rotation. */
export function createAuthorityRoutes(deps: AuthorityRoutesDeps): readonly ExtraRoute[] {
  return [
    {
      prefix: authorityPath,
      isPublic: true,
      handle: (exchange) => Promise.resolve(answerAuthority(deps, exchange)),
    },
    { prefix: rotateAuthorityPath, handle: (exchange) => answerRotation(deps, exchange) },
  ];
}

function answerAuthority({ authority }: AuthorityRoutesDeps, { method }: Exchange): HttpResponse {
  if (method !== 'GET') throw apiError('MethodNotAllowed', 'reading the CA requires GET');
  const endsAt = authority.exchange?.endsAt;
  const answer: CaResponse = {
    certificates: authority.trusted,
    ...(endsAt === undefined || authority.trusted.length < 2 ? {} : { endsAt }),
  };
  return jsonResponse(200, answer);
}

async function answerRotation(deps: AuthorityRoutesDeps, exchange: Exchange): Promise<HttpResponse> {
  const { record, logger } = deps;
  const { method, signal, log } = exchange;
  if (method === 'GET') {
    await record.refresh(signal);
    return answerWith(record.read().exchange);
  }
  if (method !== 'POST')
    throw apiError('MethodNotAllowed', 'starting or cancelling a CA rotation requires POST');
  const request = parseRotationRequest(await readBody(exchange));
  const changed =
    request.action === 'cancel'
      ? await cancelRotation(deps, signal)
      : await beginRotation(deps, request.endsInSeconds, signal);
  const { step, endsAt } = changed;
  logger.warn({ ...request, step, endsAt, user: log.user }, 'a CA rotation was requested');
  return answerWith(changed);
}

function answerWith(exchange: CaRotation | undefined): HttpResponse {
  const answer: RotationResponse = exchange === undefined ? {} : { exchange: rotationWithoutKeys(exchange) };
  return jsonResponse(200, answer);
}

export function parseRotationRequest(body: Buffer): RotationRequest {
  const { action, endsInSeconds, ...others } = parseObject(body);
  const [unknown] = Object.keys(others);
  if (unknown !== undefined) throw apiError('BadRequest', `unknown field "${unknown}": ${form}`);
  if (action === 'cancel' && endsInSeconds === undefined) return { action };
  if (action !== 'begin') throw apiError('BadRequest', form);
  if (endsInSeconds === undefined) return { action };
  const isWhole = typeof endsInSeconds === 'number' && Number.isInteger(endsInSeconds);
  if (isWhole && endsInSeconds >= 0 && endsInSeconds <= longestSeconds) return { action, endsInSeconds };
  throw apiError('BadRequest', `endsInSeconds must be an integer from 0 to ${longestSeconds} (one year)`);
}

const form = 'the body must be {"action": "begin", "endsInSeconds": 2592000} or {"action": "cancel"}';

function parseObject(body: Buffer): Readonly<Record<string, unknown>> {
  const value = parseSmallJson(body.toString());
  if (typeof value === 'object' && value !== null) return value as Readonly<Record<string, unknown>>; // checked field by field
  throw apiError('BadRequest', form);
}
