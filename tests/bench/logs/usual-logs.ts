// Generates typical logs: web servers, JSON, controllers, databases, and Java with stack traces.

import { createSeededRandom } from '../../../runtime/index.ts';

/** Occurs once in each log that is generated with it. */
export const NEEDLE = 'zq7x9k2m1p';

const BEGUN_MS = Date.UTC(2026, 0, 1);
/** What a file of 10 MB covers at most. */
const SPAN_MS = 3_600_000;

const PATHS = ['/', '/api/v1/orders', '/api/v1/users', '/static/app.js', '/login', '/cart'];
const AGENTS = ['Mozilla/5.0 (X11; Linux x86_64) Gecko/20100101', 'curl/8.5.0', 'probe/1.31'];
const LEVELS = ['INFO', 'INFO', 'INFO', 'DEBUG', 'WARN', 'ERROR'];
const CLASSES = ['OrderService', 'CartController', 'PaymentClient', 'Repository'];

/** The log of one program. Files with higher numbers are later. */
export function usualLog(
  file: number,
  size: number,
  hasNeedle: boolean,
): { readonly bytes: Buffer; readonly endedMs: number } {
  const random = createSeededRandom(file + 1);
  const upTo = (limit: number): number => Math.floor(random.float() * limit);
  const oneOf = (texts: readonly string[]): string => texts[upTo(texts.length)]!;
  const hex = (length: number): string =>
    Array.from({ length: length / 4 }, () => upTo(0x10000).toString(16).padStart(4, '0')).join('');
  let atMs = BEGUN_MS + file * SPAN_MS;
  const time = (): string => new Date(atMs).toISOString();
  const programs: readonly (() => string)[] = [
    () =>
      `10.${upTo(255)}.${upTo(255)}.${upTo(255)} - - [${time()}] "GET ${oneOf(PATHS)}/${upTo(100_000)} HTTP/1.1" ${oneOf(['200', '304', '404', '500'])} ${upTo(90_000)} "-" "${oneOf(AGENTS)}"`,
    () =>
      `{"level":"${oneOf(LEVELS).toLowerCase()}","time":${atMs},"reqId":"${hex(32)}","userId":${upTo(1_000_000)},"msg":"request completed","responseTime":${upTo(900)}}`,
    () =>
      `I${time().slice(11, 23)}       1 controller.go:${upTo(900)}] "Reconciling object" kind="Deployment" name="svc-${upTo(400)}" reconcileID="${hex(32)}"`,
    () =>
      `${time()} [${upTo(99)}] LOG:  duration: ${upTo(900_000) / 1_000} ms  statement: SELECT * FROM orders WHERE customer_id = ${upTo(1_000_000)} LIMIT 20`,
    () =>
      `${time()} ${oneOf(LEVELS)} [exec-${upTo(50)}] c.e.shop.OrderService - Order ${upTo(10_000_000)} processed for customer ${upTo(1_000_000)} in ${upTo(2_000)}ms`,
    () => `\tat com.example.shop.${oneOf(CLASSES)}.process(${oneOf(CLASSES)}.java:${upTo(900)})`,
  ];
  const program = programs[file % programs.length]!;
  const lines: string[] = [];
  for (let length = 0; length < size;) {
    atMs += upTo(20);
    const text = hasNeedle && lines.length === 5_000 ? `here is ${NEEDLE}` : program();
    const line = `${time().slice(0, -1)}${String(upTo(1_000_000)).padStart(6, '0')}Z stdout F ${text}\n`;
    lines.push(line);
    length += line.length;
  }
  return { bytes: Buffer.from(lines.join('')), endedMs: atMs + 1 };
}
