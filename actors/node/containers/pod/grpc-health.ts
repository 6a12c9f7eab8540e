// The gRPC health probe, by the protocol grpc.health.v1. Adapter.

import { Client, credentials, status, type ServiceError } from '@grpc/grpc-js';

const CHECK = '/grpc.health.v1.Health/Check';

/** The values of HealthCheckResponse.ServingStatus, by number. */
const STATUSES = ['UNKNOWN', 'SERVING', 'NOT_SERVING', 'SERVICE_UNKNOWN'];

/**
 * Resolves with an error text, or undefined when the server is healthy. `address` is HOST:PORT; `service` is '' for
 * the whole server.
 */
export function checkGrpcHealth(
  address: string,
  service: string,
  signal: AbortSignal,
): Promise<string | undefined> {
  const client = new Client(address, credentials.createInsecure(), {
    'grpc.enable_retries': 0,
    // The machine's HTTP proxy cannot reach the pods, so it is not used.
    'grpc.enable_http_proxy': 0,
    'grpc.use_local_subchannel_pool': 1,
    'grpc.primary_user_agent': 'kube-probe/skein',
  });
  return new Promise<string | undefined>((resolve, reject) => {
    const call = client.makeUnaryRequest(
      CHECK,
      encodeRequest,
      decodeStatus,
      service,
      (error: ServiceError | null, value?: number) => {
        if (error !== null)
          return error.code === status.CANCELLED ? reject(error) : resolve(wordOf(error));
        const statusName = STATUSES[value ?? 0] ?? String(value);
        resolve(
          statusName === 'SERVING'
            ? undefined
            : `service unhealthy (responded with "${statusName}")`,
        );
      },
    );
    signal.addEventListener('abort', () => call.cancel(), { once: true });
  }).finally(() => client.close());
}

const wordOf = ({ code, details }: ServiceError): string =>
  code === status.UNIMPLEMENTED
    ? 'this server does not implement the grpc health protocol (grpc.health.v1.Health)'
    : `health rpc failed: ${details}`;

/** Field 1 is the service's name, which is omitted when it is empty. */
function encodeRequest(service: string): Buffer {
  const name = Buffer.from(service);
  if (name.length === 0) return name;
  const length: number[] = [];
  for (let left = name.length; ; left >>>= 7) {
    length.push(left > 127 ? (left & 127) | 128 : left);
    if (left <= 127) break;
  }
  return Buffer.concat([Buffer.from([0x0a, ...length]), name]);
}

/** Field 1 is a number below 128, which is omitted when it is 0. */
const decodeStatus = (response: Buffer): number => (response[0] === 0x08 ? (response[1] ?? 0) : 0);
