// Cross-zone connections: the header that names the target, and the status byte that accepts or refuses it.
//
//   open(zone, 'connect', target) --> the other zone finds a pod, or its API --> `CONNECTED`, then bytes both ways
//                                                                            \-> `REFUSED`, then the stream ends

import type { Duplex } from 'node:stream';
import { z } from 'zod';
import { joinStreams } from '../../../mesh/index.ts';
import type { FederationLinks } from '../../../mesh/index.ts';
import { asSkeinError, failed, SkeinError } from '../../../runtime/index.ts';
import type { Clock, Result } from '../../../runtime/index.ts';

const NAME_LIMIT = 253;
const name = z.string().min(1).max(NAME_LIMIT);

const serviceTarget = z.object({
  to: z.literal('service'),
  namespace: name,
  service: name,
  /** The port of the Service, by name or number. */
  port: z.union([name, z.int().min(1).max(65_535)]),
  /** The client, so that session affinity routes it to the same pod again. */
  client: z.string().max(NAME_LIMIT).default(''),
});
export type ServiceTarget = z.infer<typeof serviceTarget>;

const crossZoneTargetSchema = z.discriminatedUnion('to', [
  serviceTarget,
  z.object({ to: z.literal('api') }),
]);
type CrossZoneTarget = z.input<typeof crossZoneTargetSchema>;

const REFUSED = 0;
const CONNECTED = 1;

interface CrossZoneRequest {
  readonly zone: string;
  readonly passage: CrossZoneTarget;
  readonly withinMs: number;
}

/** Connects to a Service or to the API of another zone. Errors: not-found, unavailable, timeout. */
export function connectToZone(
  links: Pick<FederationLinks, 'open'>,
  clock: Clock,
  { zone, passage, withinMs }: CrossZoneRequest,
): Promise<Result<Duplex>> {
  return new Promise((resolve) => {
    let isLate = false;
    let stream: Duplex | undefined;
    const timer = clock.setTimer(withinMs, () => {
      isLate = true;
      stream?.destroy();
      const why = `zone ${zone} did not accept the connection within ${withinMs} ms`;
      resolve(failed(new SkeinError('timeout', why)));
    });
    const enter = async (): Promise<Result<Duplex>> => {
      const opened = await links.open(zone, 'connect', passage);
      if (!opened.ok) return opened;
      stream = opened.value;
      // The caller will listen for the stream's errors. Until then they must not crash the peer.
      stream.on('error', () => undefined);
      if (isLate) stream.destroy();
      if (await isConnected(stream)) return opened;
      hangUp(stream);
      return failed(
        new SkeinError('unavailable', `no endpoint in zone ${zone} accepted the connection`),
      );
    };
    const settle = (result: Result<Duplex>): void => {
      timer.cancel();
      resolve(result);
    };
    enter().then(settle, (error: unknown) => settle(failed(asSkeinError(error))));
  });
}

/** Reads the status byte from the stream. */
const isConnected = (stream: Duplex): Promise<boolean> =>
  new Promise((resolve) => {
    const settle = (isIn: boolean): void => {
      stream.off('readable', poll).off('end', refuse).off('close', refuse);
      resolve(isIn);
    };
    const refuse = (): void => settle(false);
    const poll = (): void => {
      const first = stream.read(1) as Uint8Array | null;
      if (first !== null) settle(first[0] === CONNECTED);
    };
    stream.on('readable', poll).on('end', refuse).on('close', refuse);
    if (stream.destroyed) refuse();
  });

/** Closes the stream gracefully, so that the last bytes arrive. */
function hangUp(stream: Duplex, lastBytes?: Uint8Array): void {
  stream.end(lastBytes);
  stream.resume();
}

/** The handlers for incoming cross-zone connections. A handler refuses a connection by returning undefined. */
export interface CrossZoneHandlers {
  readonly service: (from: string, target: ServiceTarget) => Promise<Duplex | undefined>;
  readonly api?: () => Promise<Duplex | undefined>;
}

/** Accepts connections from other zones. Returns a function that stops accepting them. */
export const acceptCrossZoneConnections = (
  links: Pick<FederationLinks, 'handle'>,
  entrances: CrossZoneHandlers,
): (() => void) =>
  links.handle('connect', (from, header, remote) => {
    remote.on('error', () => remote.destroy());
    const refuse = (): void => hangUp(remote, Uint8Array.of(REFUSED));
    const target = crossZoneTargetSchema.safeParse(header);
    if (!target.success) return refuse();
    const { data } = target;
    const entering = data.to === 'api' ? entrances.api?.() : entrances.service(from, data);
    Promise.resolve(entering).then((inner) => {
      if (inner === undefined) return refuse();
      if (remote.destroyed) return void inner.destroy();
      remote.write(Uint8Array.of(CONNECTED));
      joinStreams(remote, inner);
    }, refuse);
  });
