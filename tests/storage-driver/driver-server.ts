// The test driver at one machine: a socket for its calls, and one by which the node finds it.

import { mkdirSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Server, ServerCredentials, status } from '@grpc/grpc-js';
import type { sendUnaryData, ServerUnaryCall } from '@grpc/grpc-js';
import { STORAGE_DRIVER } from '../../actors/node/storage/csi/csi-directory.ts';
import { decodeCsi, encodeCsi } from '../../actors/node/storage/csi/csi-socket.ts';
import { CSI_CALLS, type CsiCalls } from '../../actors/node/storage/csi/messages.generated.ts';
import {
  decodeMessage,
  encodeMessage,
  PLUGIN_CALLS,
  type PluginCall,
  type RegistrationStatus,
} from '../../actors/node/containers/devices/plugins/plugin-protocol.ts';
import { driverAnswers, type DriverError, type DriverMachine } from './driver-answers.ts';

export interface RunningDriver {
  readonly socket: string;
  /** `NodeStageVolume volume-1` and the like, in order. */
  readonly calls: readonly string[];
  /** The last request of each call. */
  readonly requests: ReadonlyMap<keyof CsiCalls, object>;
  /** Calls with these names fail from now on. */
  readonly broken: Set<keyof CsiCalls>;
  /** What the node said of its registration. */
  readonly registrations: readonly RegistrationStatus[];
  readonly stop: () => void;
}

type Handler = (call: ServerUnaryCall<object, object>, reply: sendUnaryData<object>) => void;
type Answer = (request: object) => Promise<object>;

const handlerOf =
  (answer: Answer): Handler =>
  ({ request }, reply) =>
    void answer(request).then(
      (value) => reply(null, value),
      ({ code, message }: DriverError) =>
        reply({ code: code ?? status.INTERNAL, details: message }),
    );

interface Method {
  readonly path: string;
  readonly encode: (value: object) => Buffer;
  readonly decode: (bytes: Buffer) => object;
  readonly answer: Answer;
}

/** `registry` is the directory where the node looks for drivers; without it, nobody is told. */
export async function startDriver(
  machine: DriverMachine,
  socket: string,
  registry?: string,
): Promise<RunningDriver> {
  const calls: string[] = [];
  const requests = new Map<keyof CsiCalls, object>();
  const broken = new Set<keyof CsiCalls>();
  const registrations: RegistrationStatus[] = [];
  const answers = driverAnswers(machine);
  const methods = (Object.keys(CSI_CALLS) as (keyof CsiCalls)[]).map((name): Method => {
    const [service, there, back] = CSI_CALLS[name];
    return {
      path: `/csi.v1.${service}/${name}`,
      encode: (value) => encodeCsi(back, value),
      decode: (bytes) => decodeCsi(there, bytes),
      answer: async (request) => {
        const { volumeId } = request as { readonly volumeId?: string };
        if (volumeId !== undefined) calls.push(`${name} ${volumeId}`);
        requests.set(name, request);
        if (broken.has(name)) throw new Error(`${name} is broken`);
        return (answers[name] as Answer)(request);
      },
    };
  });
  const doors = [await serve(socket, methods)];
  if (registry !== undefined) {
    const info = { type: STORAGE_DRIVER, name: machine.name, endpoint: socket };
    const path = join(registry, `${machine.name}-reg.sock`);
    const words: Readonly<Partial<Record<PluginCall, Answer>>> = {
      '/pluginregistration.Registration/GetInfo': async () => ({
        ...info,
        supportedVersions: ['1.0.0'],
      }),
      '/pluginregistration.Registration/NotifyRegistrationStatus': async (said) => {
        registrations.push(said as RegistrationStatus);
        return {};
      },
    };
    const spoken = (Object.entries(words) as [PluginCall, Answer][]).map(
      ([call, answer]): Method => ({
        path: call,
        encode: (value) => encodeMessage(PLUGIN_CALLS[call][1], value),
        decode: (bytes) => decodeMessage(PLUGIN_CALLS[call][0], bytes),
        answer,
      }),
    );
    doors.push(await serve(path, spoken));
  }
  const stop = (): void => doors.forEach((close) => close());
  return { socket, calls, requests, broken, registrations, stop };
}

async function serve(socket: string, methods: readonly Method[]): Promise<() => void> {
  const server = new Server();
  server.addService(
    Object.fromEntries(
      methods.map(({ path, encode, decode }) => [
        path,
        {
          path,
          requestStream: false,
          responseStream: false,
          requestDeserialize: decode,
          requestSerialize: encode,
          responseDeserialize: decode,
          responseSerialize: encode,
        },
      ]),
    ),
    Object.fromEntries(methods.map(({ path, answer }) => [path, handlerOf(answer)])),
  );
  mkdirSync(dirname(socket), { recursive: true });
  rmSync(socket, { force: true });
  await new Promise<void>((resolve, reject) => {
    server.bindAsync(`unix://${socket}`, ServerCredentials.createInsecure(), (error) =>
      error === null ? resolve() : reject(error),
    );
  });
  return () => {
    server.forceShutdown();
    rmSync(socket, { force: true });
  };
}
