// Forwards a request for custom resources to the zone that has them, and passes on its response or its watch events.

import type { Duplex } from 'node:stream';
import { openMessageStream } from '../../../mesh/index.ts';
import { asSkeinError, SkeinError } from '../../../runtime/index.ts';
import type { ApiOptions } from '../options.ts';
import { json, type ApiEvent, type ApiResponse, type EventSink } from '../request/api-request.ts';
import { StatusError, unavailable } from '../status.ts';
import type { AdmittedRequest } from './custom-holder.ts';
import { customResponse, type CustomRequest, type CustomResponse } from './custom-protocol.ts';

/** The other zone takes up to 7 s for a write. A watch has no timeout once it has started. */
const RESPONSE_TIMEOUT_MS = 15_000;
const RESPONSE_LIMIT_LENGTH = 64 * 1024 * 1024;

interface Forwarding extends AdmittedRequest {
  readonly zone: string;
}

function messageOf({ request, user }: Forwarding): CustomRequest {
  const { method, path, query, body, headers } = request;
  // The response travels as JSON, in the shape that the client prefers. This zone then encodes it.
  const shapes = (headers['accept'] ?? '')
    .split(',')
    .filter((range) => range.trim().startsWith('application/json'));
  return {
    method,
    path,
    query: query.toString(),
    headers: {
      accept: [...shapes, 'application/json'].join(),
      'content-type': headers['content-type'] ?? '',
      'user-agent': headers['user-agent'] ?? '',
    },
    body,
    user: { name: user.name, groups: [...user.groups] },
  };
}

async function readBody(messages: AsyncIterable<CustomResponse>): Promise<unknown> {
  let body = '';
  for await (const message of messages) {
    if (message.type !== 'piece') return JSON.parse(body);
    body += message.text;
    if (body.length > RESPONSE_LIMIT_LENGTH) {
      throw new SkeinError(
        'too-large',
        'the response is over 64 MiB: list with a limit or a selector',
      );
    }
  }
  throw new SkeinError('unavailable', 'the response was cut off');
}

/** The client resumes a watch that ends, as it does at any other interruption. */
function relayEvents(
  stream: Duplex,
  messages: AsyncIterable<CustomResponse>,
  sink: EventSink,
): () => void {
  const relay = async (): Promise<void> => {
    for await (const message of messages) {
      if (message.type !== 'piece' || !sink.event(JSON.parse(message.text) as ApiEvent)) return;
      await sink.ready();
    }
  };
  const end = (): void => {
    stream.destroy();
    sink.end();
  };
  relay().then(end, end);
  return () => void stream.destroy();
}

async function exchangeMessages(stream: Duplex, forwarding: Forwarding): Promise<ApiResponse> {
  const connection = openMessageStream(stream);
  await connection.send(messageOf(forwarding));
  const messages = connection.receive(customResponse);
  const { value: head } = (await messages.next()) as IteratorResult<CustomResponse, undefined>;
  if (head?.type !== 'head')
    throw new SkeinError('unavailable', 'the stream ended without a response');
  const { status, isWatch, parameters, warnings } = head;
  const headers = {
    'content-type': `application/json${parameters}`,
    ...(warnings.length > 0 && { warning: warnings }),
  };
  if (isWatch)
    return {
      type: 'watch',
      status: 200,
      headers,
      start: (sink) => relayEvents(stream, messages, sink),
    };
  return json(await readBody(messages), status, headers);
}

/** Throws 503 if nothing was sent, and 504 if no response came. */
export async function forwardRequest(
  { federation, clock }: Pick<ApiOptions, 'federation' | 'clock'>,
  forwarding: Forwarding,
): Promise<ApiResponse> {
  const { zone, route, request } = forwarding;
  const subject = `zone ${zone}, which has the ${route.plural}.${route.group} of namespace ${route.namespace},`;
  const isReachable =
    federation?.zones().some(({ name, isReachable }) => isReachable && name === zone) === true;
  const opened = isReachable
    ? await federation.open(zone, 'custom', { type: 'request' })
    : undefined;
  if (opened?.ok !== true) {
    throw unavailable(
      `${subject} is unreachable: nothing was changed. Try again when \`skein zones\` shows it as reachable`,
    );
  }
  const stream = opened.value;
  const timer = clock.setTimer(RESPONSE_TIMEOUT_MS, () =>
    stream.destroy(new SkeinError('timeout', `no response came within ${RESPONSE_TIMEOUT_MS} ms`)),
  );
  try {
    const response = await exchangeMessages(stream, forwarding);
    if (response.type !== 'watch') stream.destroy();
    return response;
  } catch (error) {
    stream.destroy();
    const outcome = request.method === 'GET' ? '' : '. The write may or may not have been applied';
    throw new StatusError(
      504,
      'Timeout',
      `the request to ${subject} failed: ${asSkeinError(error).message}${outcome}`,
      {},
    );
  } finally {
    timer.cancel();
  }
}
