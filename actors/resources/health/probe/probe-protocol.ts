// The mesh protocol of the probe: one request in the stream's header, one line of JSON as the response.

import type { Duplex } from 'node:stream';
import { z } from 'zod';
import type { Mesh } from '../../../../mesh/index.ts';
import { asSkeinError, failed, ok, SkeinError } from '../../../../runtime/index.ts';
import type { Clock, Result } from '../../../../runtime/index.ts';
import { probeResultSchema } from '../../../node/health/probe-result.ts';

export const PROBE_PROTOCOL = '/skein/probe/1';
/** No stream, and so no probe pod, outlives this time. */
export const STREAM_TIMEOUT_MS = 80_000;
const RESPONSE_LIMIT_BYTES = 64 << 10;

const responses = {
  /** Asks the receiving peer to probe its node. */
  run: probeResultSchema,
  /** Asks the receiving peer to run a probe pod until this stream closes. */
  serve: z.union([
    z.object({ uid: z.string(), address: z.string() }),
    z.object({ why: z.string() }),
  ]),
  /** Asks the receiving peer to connect to the sender's Ingress ports. The response lists the ports that failed. */
  connect: z.array(z.object({ port: z.number(), why: z.string() })),
};

export type ProbeRequest = keyof typeof responses;
export type ProbeResponse<R extends ProbeRequest> = z.infer<(typeof responses)[R]>;

export const writeResponse = (stream: Duplex, response: ProbeResponse<ProbeRequest>): void =>
  void stream.write(`${JSON.stringify(response)}\n`);

/** The stream stays open while `use` runs. */
export async function withResponse<R extends ProbeRequest, T>(
  { mesh, clock }: { readonly mesh: Pick<Mesh, 'openStream'>; readonly clock: Clock },
  peer: string,
  request: R,
  use: (response: Result<ProbeResponse<R>>) => Promise<T> | T,
): Promise<T> {
  const opened = await mesh.openStream(peer, PROBE_PROTOCOL, { request });
  if (!opened.ok) return use(opened);
  const stream = opened.value;
  const timer = clock.setTimer(STREAM_TIMEOUT_MS, () => stream.destroy());
  try {
    const response = await readLine(stream)
      .then((line) => ok(responses[request].parse(JSON.parse(line)) as ProbeResponse<R>))
      .catch((error: unknown) => failed(asSkeinError(error)));
    return await use(response);
  } finally {
    timer.cancel();
    stream.destroy();
  }
}

const readLine = (stream: Duplex): Promise<string> =>
  new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    stream.on('data', (chunk: Buffer) => {
      chunks.push(chunk);
      const received = Buffer.concat(chunks);
      if (received.includes('\n')) resolve(received.toString());
      else if (received.length > RESPONSE_LIMIT_BYTES) stream.destroy();
    });
    stream.on('error', reject);
    stream.once('close', () => reject(new SkeinError('unavailable', 'its peer did not answer')));
  });
