// Records audit events by the audit policy: when a request arrives, when its response begins, and when the response
// ends.

import { randomUuid, type Clock, type Random } from '../../../runtime/index.ts';
import { bodyOf, rereadable, type ApiRequest, type ApiResponse } from '../request/api-request.ts';
import { auditEvent, isLong, type AuditEvent, type Occurrence } from './audit-event.ts';
import { recordingOf, type Recording } from './audit-level.ts';
import type { AuditEntry } from './audit-log.ts';
import type { AuditPolicy, AuditStage } from './audit-policy.ts';

/** The audit policy, and the sink for its events. */
export interface AuditRecorder {
  readonly policy: AuditPolicy;
  /** Must neither block nor throw. */
  readonly write: (event: AuditEvent) => void;
}

export interface Trail {
  /** The request, wrapped so that its body is retained for the audit event. */
  readonly request: ApiRequest;
  /** Call this when the response begins, and send the returned response instead. */
  readonly answered: (response: ApiResponse) => ApiResponse;
  /** Call this when the connection is upgraded. Returns a function to call when the connection has ended. */
  readonly upgraded: () => () => void;
}

type Ports = { readonly clock: Clock; readonly random: Random };

/** Calls `onDone` once, when the response has been sent or the client has disconnected. */
function followed(response: ApiResponse, onDone: () => void): ApiResponse {
  let hasEnded = false;
  const ended = (): void => {
    if (!hasEnded) onDone();
    hasEnded = true;
  };
  switch (response.type) {
    case 'watch':
      return {
        ...response,
        start: (sink) => {
          const end = (): void => {
            ended();
            sink.end();
          };
          const stop = response.start({ ...sink, end });
          return () => {
            ended();
            stop();
          };
        },
      };
    case 'stream':
      response.stream.once('close', ended);
      return response;
    default:
      ended();
      return response;
  }
}

/** `entry` is filled in while the request is handled. */
export function followRequest(
  { policy, write }: AuditRecorder,
  { clock, random }: Ports,
  arrived: ApiRequest,
  entry: AuditEntry,
): Trail {
  const receivedMs = clock.wallMs();
  const auditID = arrived.headers['audit-id'] ?? randomUuid(random);
  let { body } = arrived;
  let recording: Recording | undefined;
  const asked = () =>
    entry.asked ?? { type: 'path', verb: arrived.method.toLowerCase(), path: arrived.path };
  const decided = (): Recording =>
    (recording ??= recordingOf(policy, entry.impersonator ?? entry.user, asked()));
  const record = (stage: AuditStage, responseInfo?: Occurrence['answer']): void => {
    const { level, omitStages } = decided();
    if (level === 'None' || omitStages.includes(stage)) return;
    const about = { auditID, request: arrived, body, entry, asked: asked(), recording: decided() };
    write(auditEvent({ ...about, receivedMs, nowMs: clock.wallMs(), stage, answer: responseInfo }));
  };
  entry.authenticated = () => record('RequestReceived');
  const { readBody } = arrived;
  const request =
    readBody === undefined
      ? arrived
      : { ...arrived, readBody: async () => (body = await readBody()) };
  return {
    request,
    answered: (response) => {
      const { status } = response;
      const headers = { ...response.headers, 'audit-id': auditID };
      if (response.type === 'proxy') {
        // The status code of a proxied request is known only when the target has responded.
        const ended = (code: number): void => record('ResponseComplete', { status: code });
        return { ...response, headers, ended };
      }
      if (isLong(response)) {
        record('ResponseStarted', { status });
        const observed = followed(response, () => record('ResponseComplete', { status }));
        return { ...observed, headers };
      }
      // The items of a list can be read only once, and only this audit level needs them.
      const isList = response.type === 'list' || response.type === 'pieces';
      const isWhole = isList && decided().level === 'RequestResponse';
      const responseInfo = isWhole ? rereadable(response) : response;
      // An unauthenticated request gets no further than this stage.
      const stage = entry.user === undefined ? 'ResponseStarted' : 'ResponseComplete';
      const isShown = isWhole || responseInfo.type === 'json';
      record(stage, { status, body: isShown ? bodyOf(responseInfo) : undefined });
      return { ...responseInfo, headers };
    },
    upgraded: () => {
      record('ResponseStarted', { status: 101 });
      return () => record('ResponseComplete', { status: 101 });
    },
  };
}
