// Calls a CSI driver over its unix socket. Every call has a timeout.

import { Client, credentials, status, type ServiceError } from '@grpc/grpc-js';
import { protobufCodec } from '../../containers/protobuf-codec.ts';
import { asSkeinError, failed, ok, SkeinError, type Result } from '../../../../runtime/index.ts';
import { RECONNECT } from '../../containers/cri/cri-client.ts';
import type { CallDriver } from './csi-driver.ts';
import { CSI_CALLS, CSI_MESSAGES, type CsiCalls } from './messages.generated.ts';

/** Drivers rely on a long timeout, since they format and check disks during a call. */
const CALL_TIMEOUT_MS = 120_000;

const READING = { longs: Number, enums: String, defaults: true, arrays: true, objects: true };

export const { encode: encodeCsi, decode: decodeCsi } = protobufCodec(
  { nested: CSI_MESSAGES },
  READING,
);

export interface CsiSocket {
  readonly call: CallDriver;
  readonly close: () => void;
}

export function openCsiSocket(path: string, limitMs = CALL_TIMEOUT_MS): CsiSocket {
  const client = new Client(`unix://${path}`, credentials.createInsecure(), RECONNECT);
  return {
    call: <Name extends keyof CsiCalls>(name: Name, request: object) => {
      const [service, there, back] = CSI_CALLS[name];
      type Response = CsiCalls[Name]['response'];
      const answered = new Promise<Result<Response>>((resolve) => {
        client.makeUnaryRequest(
          `/csi.v1.${service}/${name}`,
          (value: object) => encodeCsi(there, value),
          (bytes) => decodeCsi(back, bytes) as Response,
          request,
          { deadline: Date.now() + limitMs },
          (error, response) =>
            resolve(error === null ? ok(response!) : failed(refusal(name, error))),
        );
      });
      // A closed client throws.
      return answered.catch((error: unknown) => failed(asSkeinError(error)));
    },
    close: () => client.close(),
  };
}

/** Keyed by name, because a peer loads the gRPC library only when it has a driver to call. */
const CODES: Readonly<Record<string, SkeinError['code']>> = {
  NOT_FOUND: 'not-found',
  INVALID_ARGUMENT: 'invalid',
  FAILED_PRECONDITION: 'invalid',
  UNIMPLEMENTED: 'unsupported',
  RESOURCE_EXHAUSTED: 'overloaded',
  DEADLINE_EXCEEDED: 'timeout',
} satisfies Partial<Record<keyof typeof status, SkeinError['code']>>;

const refusal = (name: string, { code, details }: ServiceError): SkeinError =>
  new SkeinError(CODES[status[code]] ?? 'unavailable', `${name} failed: ${details}`);
