// Serves this zone's custom kinds to other zones: their names, and forwarded requests as the remote user.

import type { Duplex } from 'node:stream';
import { openMessageStream, respondToZone } from '../../../mesh/index.ts';
import type { FederationLinks, MessageStream } from '../../../mesh/index.ts';
import { SkeinError } from '../../../runtime/index.ts';
import type { ServedKinds } from '../../kinds/served-kinds.ts';
import type { ApiHandler } from '../api-server.ts';
import { buildCatalog, type ServedResource } from '../discovery/catalog.ts';
import { listPieces, type ApiResponse } from '../request/api-request.ts';
import { userDefinedKind } from './custom-holder.ts';
import { customHeader, customRequest } from './custom-protocol.ts';
import type { CustomRequest, CustomResponse } from './custom-protocol.ts';
import { remoteUser } from './remote-user.ts';

/** A watch ends if this many events wait for a slow zone. */
const PENDING_EVENTS_LIMIT = 1_000;

const describeKinds = (kinds: ServedKinds): readonly ServedResource[] =>
  buildCatalog(kinds, [], [])
    .flatMap(({ resources }) => resources)
    .filter(
      (one) =>
        one.namespaced && one.customSchema !== undefined && userDefinedKind(one) !== undefined,
    )
    .map(({ customSchema: _schema, ...resource }) => resource);

function sendEvents(
  stream: Duplex,
  connection: MessageStream,
  { start }: Extract<ApiResponse, { type: 'watch' }>,
): void {
  let pending = 0;
  let last: Promise<void> = Promise.resolve();
  const stop = start({
    event: (event) => {
      if (++pending > PENDING_EVENTS_LIMIT) return false;
      last = connection.send({
        type: 'piece',
        text: JSON.stringify(event),
      } satisfies CustomResponse);
      last.then(
        () => pending--,
        () => stream.destroy(),
      );
      return true;
    },
    ready: () => last,
    end: connection.end,
  });
  if (stream.destroyed) stop();
  stream
    .once('close', stop)
    .once('end', () => stream.destroy())
    .resume();
}

async function firstRequest(connection: MessageStream): Promise<CustomRequest> {
  for await (const request of connection.receive(customRequest)) return request;
  throw new SkeinError('unavailable', 'the stream ended without a request');
}

async function answerRequest(
  api: Pick<ApiHandler, 'handle'>,
  zone: string,
  stream: Duplex,
): Promise<void> {
  const connection = openMessageStream(stream);
  const send = (message: CustomResponse): Promise<void> => connection.send(message);
  const { user, query, ...request } = await firstRequest(connection);
  const response = await api.handle({
    ...request,
    query: new URLSearchParams(query),
    certificateUser: remoteUser(zone, user),
    forwardedBy: zone,
  });
  const { warning = [], 'content-type': type = '' } = response.headers;
  const parameters = /;.*/.exec(String(type))?.[0] ?? '';
  const isWatch = response.type === 'watch';
  await send({
    type: 'head',
    status: response.status,
    isWatch,
    parameters,
    warnings: [warning].flat(),
  });
  if (isWatch) return sendEvents(stream, connection, response);
  if (response.type === 'json') await send({ type: 'piece', text: JSON.stringify(response.body) });
  if (response.type === 'list')
    for (const text of listPieces(response)) await send({ type: 'piece', text });
  await send({ type: 'end' });
  connection.end();
  stream.resume();
}

/** Returns a function that stops serving. */
export const serveCustomKinds = (
  links: Pick<FederationLinks, 'handle'>,
  api: Pick<ApiHandler, 'handle'>,
  kinds: () => ServedKinds,
): (() => void) =>
  links.handle('custom', (zone, header, stream) => {
    const type = customHeader.safeParse(header).data?.type;
    if (type === 'kinds') respondToZone(stream, describeKinds(kinds()));
    else if (type === 'request') answerRequest(api, zone, stream).catch(() => stream.destroy());
    else stream.destroy();
  });
