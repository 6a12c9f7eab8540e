// Cross-zone connections: the header that names the target, and the status byte that accepts or refuses it.
//
//   open(zone, 'connect', target) --> the other zone finds a pod, or its API --> `CONNECTED`, then bytes both ways
//                                                                            \-> `REFUSED`, then the stream ends

import type { Duplex } from 'node:stream';
import { z } from 'zod';
import { joinStreams, requestFromZone, respondToZone } from '../../../mesh/index.ts';
import type { FederationLinks } from '../../../mesh/index.ts';
import { asSkeinError, failed, SkeinError } from '../../../runtime/index.ts';
import type { Clock, Result } from '../../../runtime/index.ts';
import { labelsSchema, podDescriptionSchema, REPORTED_LIMIT } from './endpoint-reports.ts';
import type { PodDescription } from './endpoint-reports.ts';

const NAME_LIMIT = 253;
const name = z.string().min(1).max(NAME_LIMIT);

/** A client inside the requesting zone. An external client has no identity, only an address. */
const identitySchema = z.union([
  z.object({ type: z.literal('pod'), namespace: name, labels: labelsSchema }),
  /** `foreign-pod` is a pod of a namespace that the two zones do not share. */
  z.object({ type: z.enum(['foreign-pod', 'proxy', 'host']) }),
]);
export type ClientIdentity = z.infer<typeof identitySchema>;

const endpointTarget = z.object({
  to: z.literal('endpoint'),
  namespace: name,
  service: name,
  /** The port of the Service, by name or number. */
  port: z.union([name, z.int().min(1).max(65_535)]),
  /** The client, so that session affinity routes it to the same pod again. */
  client: z.string().max(NAME_LIMIT).default(''),
  /** Absent for a client outside the cluster. */
  identity: identitySchema.optional(),
  /** UDP is framed as in `datagram-stream.ts`. */
  protocol: z.enum(['TCP', 'UDP']),
  /** One pod of the Service. `port` is then the pod's own port. */
  pod: name.optional(),
  /** The only groups of endpoints that the client's egress rules allow. */
  groups: z.array(z.int()).max(REPORTED_LIMIT).optional(),
});
export type EndpointTarget = z.infer<typeof endpointTarget>;

const crossZoneTargetSchema = z.discriminatedUnion('to', [
  endpointTarget,
  z.object({ to: z.literal('api') }),
  /** Not a connection: the response is one message. */
  z.object({ to: z.literal('pod-description'), namespace: name, pod: name }),
]);
export type CrossZoneTarget = z.input<typeof crossZoneTargetSchema>;

const DESCRIPTION_TIMEOUT_MS = 3_000;

/** Asks a zone about one of its pods. The description is absent if it has no such pod. */
export const requestPodDescription = (
  links: Pick<FederationLinks, 'open'>,
  clock: Clock,
  { zone, ...pod }: { readonly zone: string; readonly namespace: string; readonly pod: string },
): Promise<Result<{ readonly description?: PodDescription | undefined }>> =>
  requestFromZone(links, clock, {
    zone,
    service: 'connect',
    ask: { to: 'pod-description', ...pod },
    answer: z.object({ description: podDescriptionSchema.optional() }),
    withinMs: DESCRIPTION_TIMEOUT_MS,
  });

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
  readonly service: (from: string, target: EndpointTarget) => Promise<Duplex | undefined>;
  readonly describePod: (
    from: string,
    namespace: string,
    pod: string,
  ) => PodDescription | undefined;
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
    if (data.to === 'pod-description') {
      const description = entrances.describePod(from, data.namespace, data.pod);
      return respondToZone(remote, description === undefined ? {} : { description });
    }
    const entering = data.to === 'api' ? entrances.api?.() : entrances.service(from, data);
    Promise.resolve(entering).then((inner) => {
      if (inner === undefined) return refuse();
      if (remote.destroyed) return void inner.destroy();
      remote.write(Uint8Array.of(CONNECTED));
      joinStreams(remote, inner);
    }, refuse);
  });
