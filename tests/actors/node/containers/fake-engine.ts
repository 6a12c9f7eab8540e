// A fake container engine on its own socket, which only records state. It responds like containerd releases that are
// not installed here.

import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Server, ServerCredentials, status } from '@grpc/grpc-js';
import type {
  MethodDefinition,
  sendUnaryData,
  ServerUnaryCall,
  ServerWritableStream,
  UntypedHandleCall,
} from '@grpc/grpc-js';
import protobuf from 'protobufjs/light.js';
import { decodeCri, encodeCri } from '../../../../actors/node/containers/cri/cri-client.ts';
import type { Given } from '../../../../actors/node/containers/cri/cri-client.ts';
import {
  CRI_CALLS,
  type ContainerStatus,
  type CriCalls,
  type PodSandboxStatus,
} from '../../../../actors/node/containers/cri/messages.generated.ts';

type CallName = keyof CriCalls;
type Answers = {
  [Name in CallName]?: (
    request: CriCalls[Name]['request'],
    /** The caller's deadline. */
    deadline: Date | number,
  ) => Given<CriCalls[Name]['response']>;
};

export interface FakeEngine {
  readonly socket: string;
  /** Where drivers may write. */
  readonly directory: string;
  /** The requests that the engine received, in order, without the routine ones. */
  readonly asked: <Name extends CallName>(name: Name) => readonly CriCalls[Name]['request'][];
  readonly sandboxes: ReadonlyMap<string, Given<PodSandboxStatus>>;
  readonly containers: Map<string, Given<ContainerStatus>>;
  /** Reports an exit as containerd 1.7 does: as a CRI event to the first listener, and as its own event to all. */
  readonly tellExit: (containerId: string) => void;
  readonly close: () => void;
}

/** As long as real engines' ids, because cgroups are found by them. */
const newId = (): string => randomBytes(32).toString('hex');

/** `special` answers stand in for the usual ones. */
export async function startFakeEngine(special: Answers = {}): Promise<FakeEngine> {
  const directory = mkdtempSync(join(tmpdir(), 'skein-fake-'));
  const socket = join(directory, 'engine.sock');
  const sandboxes = new Map<string, Given<PodSandboxStatus>>();
  const containers = new Map<string, Given<ContainerStatus>>();
  const requests: { readonly name: CallName; readonly request: unknown }[] = [];
  const listeners: ServerWritableStream<unknown, unknown>[] = [];
  const subscribers: ServerWritableStream<unknown, unknown>[] = [];
  const change = (id: string, next: Given<ContainerStatus>): object => {
    if (containers.has(id)) containers.set(id, { ...containers.get(id), ...next });
    return {};
  };

  const usual: Answers = {
    Version: () => ({ runtimeName: 'fake', runtimeVersion: '1' }),
    Status: () => ({ status: { conditions: [READY, NETWORK] } }),
    RuntimeConfig: () => ({ linux: { cgroupDriver: 'CGROUPFS' } }),
    RunPodSandbox: ({ config }) => {
      const podSandboxId = newId();
      const { metadata, labels, annotations } = config!;
      sandboxes.set(podSandboxId, { id: podSandboxId, metadata, labels, annotations });
      return { podSandboxId };
    },
    PodSandboxStatus: ({ podSandboxId }) => ({ status: sandboxes.get(podSandboxId) }),
    ListPodSandbox: ({ filter }) => ({ items: [...sandboxes.values()].filter(fitting(filter)) }),
    StopPodSandbox: () => ({}),
    RemovePodSandbox: ({ podSandboxId }) => {
      sandboxes.delete(podSandboxId);
      return {};
    },
    CreateContainer: ({ config }) => {
      const id = newId();
      const { metadata, labels, annotations, logPath, stopSignal } = config!;
      containers.set(id, { id, metadata, labels, annotations, logPath, stopSignal });
      return { containerId: id };
    },
    StartContainer: ({ containerId }) => change(containerId, { state: 'CONTAINER_RUNNING' }),
    StopContainer: ({ containerId }) =>
      change(containerId, { state: 'CONTAINER_EXITED', exitCode: 143 }),
    RemoveContainer: ({ containerId }) => {
      containers.delete(containerId);
      return {};
    },
    ContainerStatus: ({ containerId }) => ({ status: containers.get(containerId) }),
    ListContainers: ({ filter }) => ({
      containers: [...containers.values()]
        .filter(fitting(filter))
        .map(({ id, metadata, state, labels }) => ({ id, metadata, state, labels })),
    }),
  };

  const server = new Server();
  for (const service of ['RuntimeService', 'ImageService']) {
    const names = (Object.keys(CRI_CALLS) as CallName[]).filter((n) => CRI_CALLS[n][0] === service);
    const methods = names.map((name) => [name, methodOf(name)] as const);
    const handlers = names.map((name) => {
      const listen = (stream: ServerWritableStream<unknown, unknown>): void => {
        listeners.push(stream);
      };
      const answer = (call: ServerUnaryCall<never, object>, reply: sendUnaryData<object>): void => {
        const { request } = call;
        requests.push({ name, request });
        const make = (special[name] ?? usual[name]) as
          | ((asked: never, deadline: unknown) => object)
          | undefined;
        if (make === undefined) return reply({ code: status.UNIMPLEMENTED });
        try {
          reply(null, make(request, call.getDeadline()));
        } catch (error) {
          reply({ code: status.UNKNOWN, details: (error as Error).message });
        }
      };
      const handle = name === 'GetContainerEvents' ? listen : answer;
      return [name, handle as UntypedHandleCall] as const;
    });
    server.addService(Object.fromEntries(methods), Object.fromEntries(handlers));
  }
  const subscribe = (stream: ServerWritableStream<unknown, unknown>): void => {
    subscribers.push(stream);
  };
  server.addService({ Subscribe: SUBSCRIBE }, { Subscribe: subscribe });
  await new Promise<void>((resolve, reject) => {
    server.bindAsync(`unix:${socket}`, ServerCredentials.createInsecure(), (error) =>
      error === null ? resolve() : reject(error),
    );
  });
  return {
    socket,
    directory,
    asked: <Name extends CallName>(name: Name) =>
      requests
        .filter((one) => one.name === name)
        .map(({ request }) => request as CriCalls[Name]['request']),
    sandboxes,
    containers,
    tellExit: (containerId) => {
      listeners[0]?.write({ containerId, containerEventType: 'CONTAINER_STOPPED_EVENT' });
      for (const subscriber of subscribers) subscriber.write(exitEnvelope(containerId));
    },
    close: () => {
      server.forceShutdown();
      rmSync(directory, { recursive: true, force: true });
    },
  };
}

export const READY = { type: 'RuntimeReady', status: true } as const;
export const NETWORK = { type: 'NetworkReady', status: true } as const;

type Labels = Readonly<Record<string, string>>;

/** Of whoever asks; labels are all that drivers ask by. */
const fitting =
  (filter: { readonly labelSelector: Labels } | null) =>
  ({ labels = {} }: { readonly labels?: Given<Labels> | undefined }): boolean =>
    Object.entries(filter?.labelSelector ?? {}).every(([key, value]) => labels[key] === value);

const asIs = (bytes: Buffer): Buffer => bytes;

const SUBSCRIBE = {
  path: '/containerd.services.events.v1.Events/Subscribe',
  requestStream: false,
  responseStream: true,
  requestSerialize: asIs,
  requestDeserialize: asIs,
  responseSerialize: asIs,
  responseDeserialize: asIs,
} as const;

/** containerd's Envelope with a TaskExit, as far as it counts. */
function exitEnvelope(containerId: string): Buffer {
  const field = (id: number, bytes: Uint8Array): Buffer =>
    Buffer.from(
      protobuf.Writer.create()
        .uint32((id << 3) | 2)
        .bytes(bytes)
        .finish(),
    );
  const id = Buffer.from(containerId);
  const exit = Buffer.concat([field(1, id), field(2, id)]);
  return field(4, field(2, exit));
}

function methodOf(name: CallName): MethodDefinition<object, object> {
  const [service, requestType, responseType] = CRI_CALLS[name];
  return {
    path: `/runtime.v1.${service}/${name}`,
    requestStream: false,
    responseStream: name === 'GetContainerEvents',
    requestSerialize: (value: object) => encodeCri(requestType, value),
    requestDeserialize: (bytes: Buffer) => decodeCri(requestType, bytes),
    responseSerialize: (value: object) => encodeCri(responseType, value),
    responseDeserialize: (bytes: Buffer) => decodeCri(responseType, bytes),
  };
}
