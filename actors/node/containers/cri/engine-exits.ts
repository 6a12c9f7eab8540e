// Listens for exited containers: by containerd's own events, or by those of CRI.

import protobuf from 'protobufjs/light.js';
import { orUndefined, type SkeinError } from '../../../../runtime/index.ts';
import { decodeCri, type CriClient, type EngineListening } from './cri-client.ts';
import type { ContainerEventResponse } from './messages.generated.ts';

export interface ExitListening {
  /**
   * Called with the id of an exited container or sandbox, which may not belong to this peer. The engine may update its
   * status slightly later.
   */
  readonly exited: (id: string) => void;
  /** `unsupported` means that this engine has no events; after other errors, listen again once it answers. */
  readonly ended: (error: SkeinError) => void;
}

type Source = Pick<EngineListening, 'path' | 'request'> & {
  /** Undefined for events other than exits. */
  readonly read: (message: Uint8Array) => string | undefined;
};

const fields = (names: Readonly<Record<string, string>>) => ({
  fields: Object.fromEntries(
    Object.entries(names).map(([name, type], index) => [name, { type, id: index + 1 }]),
  ),
});

/** The part of containerd.services.events.v1 that is used here. */
const containerd = protobuf.Root.fromJSON({
  nested: {
    SubscribeRequest: { fields: { filters: { type: 'string', id: 1, rule: 'repeated' } } },
    Envelope: fields({ timestamp: 'bytes', namespace: 'string', topic: 'string', event: 'Any' }),
    Any: fields({ typeUrl: 'string', value: 'bytes' }),
    TaskExit: fields({ containerId: 'string', id: 'string' }),
  },
});

/**
 * containerd's native events are preferred. Before containerd 2.0, each CRI event reaches only one listener, so a
 * kubelet on the same engine might miss it.
 */
const SOURCES: readonly Source[] = [
  {
    path: '/containerd.services.events.v1.Events/Subscribe',
    request: containerd
      .lookupType('SubscribeRequest')
      .encode({ filters: ['namespace==k8s.io,topic=="/tasks/exit"'] })
      .finish(),
    read: (message) => {
      const envelope = containerd.lookupType('Envelope').decode(message) as unknown as {
        readonly event: { readonly value: Uint8Array };
      };
      const exit = containerd.lookupType('TaskExit').decode(envelope.event.value) as unknown as {
        readonly containerId: string;
        readonly id: string;
      };
      // Exits of exec processes have ids of their own, and are ignored.
      return exit.id === exit.containerId ? exit.id : undefined;
    },
  },
  {
    path: '/runtime.v1.RuntimeService/GetContainerEvents',
    request: new Uint8Array(),
    read: (message) => {
      const event = decodeCri('ContainerEventResponse', message) as ContainerEventResponse;
      return event.containerEventType === 'CONTAINER_STOPPED_EVENT' ? event.containerId : undefined;
    },
  },
];

/** Returns a function that stops listening. */
export function listenForExits(client: CriClient, listening: ExitListening): () => void {
  let stop = (): void => undefined;
  const from = (index: number): void => {
    const source = SOURCES[index]!;
    stop = client.listen({
      path: source.path,
      request: source.request,
      onMessage: (message) => {
        const id = readExit(source, message);
        if (id !== undefined) listening.exited(id);
      },
      ended: (error) => {
        if (error.code === 'unsupported' && index + 1 < SOURCES.length) from(index + 1);
        else listening.ended(error);
      },
    });
  };
  from(0);
  return () => stop();
}

/** An unreadable event is ignored, because the next complete listing finds the exit. */
function readExit({ read }: Source, message: Uint8Array): string | undefined {
  return orUndefined(() => read(message));
}
