// Calls a DRA driver over its unix socket. Every call has a timeout.

import { Client, credentials } from '@grpc/grpc-js';
import { asSkeinError, failed, ok, SkeinError, type Result } from '../../../../../runtime/index.ts';
import { decodeMessage, encodeMessage, PLUGIN_CALLS } from './plugin-protocol.ts';
import type { PluginCall, PluginRequest, PluginResponse } from './plugin-protocol.ts';

export interface PluginSocket {
  readonly call: <C extends PluginCall>(
    path: C,
    request: PluginRequest<C>,
  ) => Promise<Result<PluginResponse<C>>>;
  readonly close: () => void;
}

/** Preparing a device may take a while, for example if it must be reset. */
const CALL_TIMEOUT_MS = 45_000;
const RECONNECT_MS = { first: 50, most: 1_000 } as const;

export function openPluginSocket(path: string): PluginSocket {
  const client = new Client(`unix://${path}`, credentials.createInsecure(), {
    'grpc.initial_reconnect_backoff_ms': RECONNECT_MS.first,
    'grpc.max_reconnect_backoff_ms': RECONNECT_MS.most,
  });
  return {
    call: <C extends PluginCall>(call: C, request: PluginRequest<C>) => {
      const [there, back] = PLUGIN_CALLS[call];
      const answered = new Promise<Result<PluginResponse<C>>>((resolve) => {
        client.makeUnaryRequest(
          call,
          (value: object) => encodeMessage(there, value),
          (bytes) => decodeMessage(back, bytes) as PluginResponse<C>,
          request,
          { deadline: Date.now() + CALL_TIMEOUT_MS },
          (error, response) => {
            const why = `the driver at ${path} does not answer: ${error?.details}`;
            resolve(error === null ? ok(response!) : failed(new SkeinError('unavailable', why)));
          },
        );
      });
      // A closed client throws.
      return answered.catch((error: unknown) => failed(asSkeinError(error)));
    },
    close: () => client.close(),
  };
}
