// The audit log: one line for each write, refusal and command in a pod, without request or response bodies.

import type { Clock, Logger } from '../../../runtime/index.ts';
import type { Attributes, Decision } from '../authorization/attributes.ts';
import type { Headers, User } from '../request/api-request.ts';

/** The audit data of a request; filled in while the request is handled. */
export interface AuditEntry {
  user?: User;
  /** The user who impersonated `user`. */
  impersonator?: User;
  asked?: Attributes;
  decision?: Decision;
  /** The audit annotations from webhooks and policies. */
  annotations?: ReadonlyMap<string, string>;
  /** Headers that are added to every response to the request. */
  headers?: Headers;
  /** Called once the request is authenticated. */
  authenticated?: () => void;
}

/**
 * The average rate and the burst of audit lines. Lines beyond the limit are only counted, and their number is logged.
 */
const LINES_PER_SECOND = 50;
const BURST_LINES = 500;
/** The longest text in a line, since clients choose names. */
const TEXT_LENGTH = 256;

const READS: ReadonlySet<string> = new Set(['get', 'head', 'list', 'options', 'watch']);

const cut = (text: string): string =>
  text.length > TEXT_LENGTH ? `${text.slice(0, TEXT_LENGTH)}…` : text;

/** Reviews only read, although they are sent as create requests. */
const isReview = (asked: Attributes): boolean =>
  asked.type === 'resource' && asked.resource.endsWith('reviews');

/** Successful reads are not logged, because they would make up most of the audit log. */
function isLogged({ asked }: AuditEntry, code: number): boolean {
  if (code === 401 || code === 403) return true;
  if (asked === undefined || asked.type === 'path') return false;
  return !READS.has(asked.verb) && !isReview(asked);
}

function fieldsOf({ user, impersonator, asked }: AuditEntry): Record<string, string> {
  const identity = {
    ...(user === undefined ? {} : { user: cut(user.name) }),
    ...(impersonator === undefined ? {} : { impersonator: cut(impersonator.name) }),
  };
  if (asked === undefined) return identity;
  if (asked.type === 'path') return { ...identity, verb: asked.verb, path: cut(asked.path) };
  const { verb, group, resource, subresource, namespace, name } = asked;
  const what = subresource === '' ? resource : `${resource}/${subresource}`;
  const fields = { group, resource: what, namespace, name };
  const given = Object.entries(fields).filter(([, text]) => text !== '');
  return { ...identity, verb, ...Object.fromEntries(given.map(([key, text]) => [key, cut(text)])) };
}

export interface AuditLog {
  /** Logs a request that started at the monotonic time `beganMs` and has ended now. */
  readonly record: (entry: AuditEntry, code: number, beganMs: number) => void;
}

/** Writes to the log with the field part=audit. */
export function createAuditLog(clock: Clock, log: Logger): AuditLog {
  const audit = log.child({ part: 'audit' });
  let lines = BURST_LINES;
  let filledAtMs = clock.monotonicMs();
  let omitted = 0;

  const mayWrite = (nowMs: number): boolean => {
    lines = Math.min(BURST_LINES, lines + ((nowMs - filledAtMs) / 1_000) * LINES_PER_SECOND);
    filledAtMs = nowMs;
    if (lines < 1) return false;
    lines -= 1;
    return true;
  };

  return {
    record: (entry, code, beganMs) => {
      if (!isLogged(entry, code)) return;
      const nowMs = clock.monotonicMs();
      if (!mayWrite(nowMs)) {
        omitted += 1;
        return;
      }
      audit.info('request', {
        ...fieldsOf(entry),
        code,
        latencyMs: Math.round(nowMs - beganMs),
        ...(omitted === 0 ? {} : { omitted }),
      });
      omitted = 0;
    },
  };
}
