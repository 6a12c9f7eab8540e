// Finds ports that other programs have, before the proxy is told to listen there. A running proxy that does not get one
// refuses all that is new, and does not say why.

import { createServer } from 'node:net';
import { failed, ok, SkeinError } from '../../../../runtime/index.ts';
import type { Result } from '../../../../runtime/index.ts';
import { USUAL_DOORS } from '../../../objects/ingress/http-routes.ts';
import { doorMark } from '../proxy-site.ts';

/** Where a configuration listens, with the ports that clients know. */
const placesIn = (text: string): ReadonlyMap<string, number> =>
  new Map([...text.matchAll(/^ {2}bind (\S+) name (\d+)/gm)].map(([, at, port]) => [at!, +port!]));

/**
 * Whether the proxy can listen where the next configuration wants it, beside where it does already. Errors: conflict,
 * forbidden; with the ports in the details if all others can be served without them. No Gateway gets those that are `kept`
 * for the peer: it may not listen there yet, and could not start while the proxy does.
 */
export async function checkPlaces(
  next: string,
  running: string,
  kept: readonly number[] = [],
): Promise<Result<void>> {
  const held = placesIn(running);
  let first: { readonly code: string; readonly at: string } | undefined;
  const marks = new Set<string>();
  for (const [at, port] of placesIn(next)) {
    const isUsual = USUAL_DOORS.some((door) => door.port === port);
    const isKept = !isUsual && kept.some((one) => at.endsWith(`:${one}`));
    const code = isKept ? 'EADDRINUSE' : held.has(at) ? undefined : await refusalAt(at);
    if (code !== 'EADDRINUSE' && code !== 'EACCES') continue;
    if (isUsual) return failed(portError(code, at, {}));
    first ??= { code, at };
    if (code === first.code) marks.add(doorMark(port));
  }
  if (first === undefined) return ok(undefined);
  const at = marks.size === 1 ? first.at : 'this port';
  return failed(portError(first.code, at, { refused: [...marks].join('\n') }));
}

const portError = (code: string, at: string, details: SkeinError['details']): SkeinError =>
  code === 'EACCES'
    ? new SkeinError('forbidden', `only root may listen on ${at}`, details)
    : new SkeinError('conflict', `another program listens on ${at}`, details);

function refusalAt(at: string): Promise<string | undefined> {
  const [, host, port] = /^\[?(.*?)\]?:(\d+)$/.exec(at)!;
  return new Promise((settle) => {
    const server = createServer();
    server.on('error', ({ code }: NodeJS.ErrnoException) => settle(code));
    server.listen({ host: host!, port: Number(port) }, () => server.close(() => settle(undefined)));
  });
}
