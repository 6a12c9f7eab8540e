// The proxy's log of failed requests: the rules that write it into a ring buffer, and its lines. Pure.

const RING = 'failures';

/** Holds some 1,800 requests. If more fail between two readings, the oldest are lost. */
export const FAILURE_RING: readonly string[] = [`ring ${RING}`, '  format raw', '  size 262144'];

/** Only a request that has failed, or that needed a retry, has the level `err`. */
export const FAILURE_RULE: string = `log ring@${RING} len 700 format raw local0 err`;

/** For this log and the access log. The path has no query, which may contain credentials. */
export const LOG_FORMAT_RULES: readonly string[] = [
  'option log-separate-errors',
  'option dontlognull',
  'log-format "%Ts%ms %pid/%rt %b %si %ST %ts %Ta %HM %[var(txn.path),bytes(0,300)] %ci %[var(txn.host),bytes(0,100)]"',
];

export const FAILURES_COMMAND: string = `show events ${RING}`;

/**
 * - `error`: a pod has answered with 5xx
 * - `abandoned`: the client has left before the response began
 * - `timeout`, `unreachable`, `invalid`: the proxy has answered for a pod that did not
 * - `no-pod`: the proxy has answered without asking a pod
 */
export type FailureKind = keyof typeof EXPLANATIONS;

const EXPLANATIONS = {
  error: 'answered by',
  abandoned: 'the visitor gave up on',
  timeout: 'no response in time from',
  unreachable: 'no connection to',
  invalid: 'no valid response from',
  'no-pod': 'answered by the proxy',
} as const;

export interface FailedRequest {
  readonly atMs: number;
  readonly section: string;
  /** Of the server; undefined if none was chosen. */
  readonly address: string | undefined;
  readonly kind: FailureKind;
  readonly status: number;
  readonly durationMs: number;
  readonly method: string;
  readonly path: string;
}

/** `state` is HAProxy's termination state: who ended the request, and in which phase. */
function kindOf(state: string, status: number, hasServer: boolean): FailureKind | undefined {
  if (/^C[HCQ]/.test(state)) return 'abandoned';
  if (status < 500) return undefined;
  if (!hasServer) return 'no-pod';
  if (state === 'sH') return 'timeout';
  if (/^[Ss][CQ]/.test(state)) return 'unreachable';
  return /^[SP]H/.test(state) ? 'invalid' : 'error';
}

const LINE = /^(\d+) \S+ (\S+) (\S+) (-?\d+) (\S\S) (-?\d+) (\S+) (\S+)/;

/** The lines that the ring has gained since `last` was its newest. */
export function linesAfter(output: string, last: string | undefined): readonly string[] {
  const lines = output.split('\n').filter((line) => LINE.test(line));
  return lines.slice(last === undefined ? 0 : lines.lastIndexOf(last) + 1);
}

/** Undefined for a request that was refused with 4xx, or that succeeded after a retry. */
export function parseFailure(line: string): FailedRequest | undefined {
  const [, time, section = '', server, status, state = '', duration, method = '', path = ''] =
    LINE.exec(line) ?? [];
  const address = server === '-' ? undefined : server;
  const kind = kindOf(state, Number(status), address !== undefined);
  if (time === undefined || kind === undefined) return undefined;
  const times = { atMs: Number(time), durationMs: Math.max(0, Number(duration)) };
  return { ...times, section, address, kind, status: Number(status), method, path };
}

/** Such as `GET /checkout 504 after 60.0 s: no response in time from pod web-0`. nginx also logs 499 for a client that has left. */
export function failureText(request: FailedRequest, pod: string | undefined): string {
  const { kind, method, path, status, durationMs, address } = request;
  const server = pod === undefined ? (address ?? 'the proxy') : `pod ${pod}`;
  const outcome = kind === 'no-pod' ? EXPLANATIONS[kind] : `${EXPLANATIONS[kind]} ${server}`;
  return `${method} ${path} ${kind === 'abandoned' ? 499 : status} after ${(durationMs / 1_000).toFixed(1)} s: ${outcome}`;
}

/** The parts of a `failureText` that the diagnoser compares. */
export function readFailureText(
  text: string,
): Pick<FailedRequest, 'path' | 'durationMs' | 'kind'> | undefined {
  const [, path, seconds, outcome = ''] = /^\S+ (\S+) \d+ after ([\d.]+) s: (.*)/.exec(text) ?? [];
  const kind = (Object.keys(EXPLANATIONS) as FailureKind[]).findLast((one) =>
    outcome.startsWith(EXPLANATIONS[one]),
  );
  return kind && { path: path!, durationMs: 1_000 * Number(seconds), kind };
}
