// The client for containerd's native API, on the same socket as CRI: images, snapshots, and what CRI cannot ask of a container.

import { Readable, type Writable } from 'node:stream';
import { Client, credentials, Metadata, status, type ServiceError } from '@grpc/grpc-js';
import { protobufCodec } from '../protobuf-codec.ts';
import { asSkeinError, failed, ok, SkeinError, type Result } from '../../../../runtime/index.ts';
import type { OpenBlob } from '../../../objects/images/engine-content.ts';
import { RECONNECT } from './cri-client.ts';

const CALL_TIMEOUT_MS = 10_000;
/** A layer is written as it is downloaded. */
const WRITE_TIMEOUT_MS = 3_600_000;
/** Blobs arrive in chunks of at most a megabyte. */
const MESSAGE_BYTES = 16 * 1024 * 1024;
/** The containerd namespace of CRI's images. */
const NAMESPACE = 'k8s.io';

const text = (id: number) => ({ type: 'string', id });
const texts = (id: number) => ({ rule: 'repeated', ...text(id) });
const labels = (id: number) => ({ keyType: 'string', ...text(id) }) as protobuf.IMapField;
const number = (id: number) => ({ type: 'int64', id });

/** The subset of containerd.services.*.v1 that is used here. */
const MESSAGES = {
  nested: {
    Empty: { fields: {} },
    ByDigest: { fields: { digest: text(1) } },
    ByName: { fields: { name: text(1), sync: { type: 'bool', id: 2 } } },
    Server: { fields: { pid: { type: 'uint64', id: 2 } } },
    Abort: { fields: { ref: text(1) } },
    Ingest: { fields: { ref: text(3), offset: number(4), total: number(5) } },
    Ingests: { fields: { statuses: { rule: 'repeated', type: 'Ingest', id: 1 } } },
    Info: { fields: { digest: text(1), size: number(2), labels: labels(5) } },
    InfoAnswer: { fields: { info: { type: 'Info', id: 1 } } },
    Read: { fields: { digest: text(1), offset: number(2), size: number(3) } },
    Piece: { fields: { offset: number(1), data: { type: 'bytes', id: 2 } } },
    Write: {
      fields: {
        action: { type: 'int32', id: 1 },
        ref: text(2),
        total: number(3),
        expected: text(4),
        offset: number(5),
        data: { type: 'bytes', id: 6 },
        labels: labels(7),
      },
    },
    Lease: { fields: { id: text(1), labels: labels(3) } },
    LeaseAnswer: { fields: { lease: { type: 'Lease', id: 1 } } },
    Descriptor: { fields: { mediaType: text(1), digest: text(2), size: number(3) } },
    Image: {
      fields: {
        name: text(1),
        labels: labels(2),
        target: { type: 'Descriptor', id: 3 },
      },
    },
    Mask: { fields: { paths: texts(1) } },
    ImageAnswer: { fields: { image: { type: 'Image', id: 1 } } },
    Change: { fields: { image: { type: 'Image', id: 1 }, updateMask: { type: 'Mask', id: 2 } } },
    Snapshot: {
      fields: { snapshotter: text(1), key: text(2), parent: text(3), labels: labels(4) },
    },
    ById: { fields: { id: text(1) } },
    Any: { fields: { typeUrl: text(1), value: { type: 'bytes', id: 2 } } },
    Container: { fields: { id: text(1), spec: { type: 'Any', id: 5 } } },
    ContainerAnswer: { fields: { container: { type: 'Container', id: 1 } } },
    ContainerChange: {
      fields: { container: { type: 'Container', id: 1 }, updateMask: { type: 'Mask', id: 2 } },
    },
    Kill: { fields: { containerId: text(1), signal: { type: 'uint32', id: 3 } } },
    Mount: { fields: { type: text(1), source: text(2), options: texts(4) } },
    Mounts: { fields: { mounts: { rule: 'repeated', type: 'Mount', id: 1 } } },
  },
};

const { encode, decode } = protobufCodec(MESSAGES, { longs: Number, defaults: true });

const CALLS = {
  server: ['introspection.v1.Introspection/Server', 'Empty', 'Server'],
  info: ['content.v1.Content/Info', 'ByDigest', 'InfoAnswer'],
  ingests: ['content.v1.Content/ListStatuses', 'Empty', 'Ingests'],
  abort: ['content.v1.Content/Abort', 'Abort', 'Empty'],
  getImage: ['images.v1.Images/Get', 'ByName', 'ImageAnswer'],
  createImage: ['images.v1.Images/Create', 'ImageAnswer', 'ImageAnswer'],
  updateImage: ['images.v1.Images/Update', 'Change', 'ImageAnswer'],
  deleteImage: ['images.v1.Images/Delete', 'ByName', 'Empty'],
  getContainer: ['containers.v1.Containers/Get', 'ById', 'ContainerAnswer'],
  updateContainer: ['containers.v1.Containers/Update', 'ContainerChange', 'Empty'],
  kill: ['tasks.v1.Tasks/Kill', 'Kill', 'Empty'],
  createLease: ['leases.v1.Leases/Create', 'Lease', 'LeaseAnswer'],
  deleteLease: ['leases.v1.Leases/Delete', 'ByName', 'Empty'],
  view: ['snapshots.v1.Snapshots/View', 'Snapshot', 'Mounts'],
  mounts: ['snapshots.v1.Snapshots/Mounts', 'Snapshot', 'Mounts'],
  removeSnapshot: ['snapshots.v1.Snapshots/Remove', 'Snapshot', 'Empty'],
} as const;

export interface NamedImage {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly target: { readonly mediaType: string; readonly digest: string; readonly size: number };
}

interface ContentBlob extends OpenBlob {
  readonly digest: string;
  readonly labels: Readonly<Record<string, string>>;
}

const WRITE_ACTION = { write: 1, commit: 2 } as const;
const WRITE_CHUNK_BYTES = 1 << 20;

export interface ContainerdClient {
  /** Errors: not-found, already-exists, unsupported (the engine is not containerd), unavailable. */
  readonly call: (name: keyof typeof CALLS, request: object) => Promise<Result<unknown>>;
  readonly read: (digest: string, offset: number) => AsyncIterable<Uint8Array>;
  /** Stores a blob, under a lease if nothing refers to it yet. Errors: those of `call`. */
  readonly write: (blob: ContentBlob, lease?: string) => Promise<Result<void>>;
  readonly close: () => void;
}

export function createContainerdClient(socket: string): ContainerdClient {
  const client = new Client(`unix://${socket}`, credentials.createInsecure(), {
    'grpc.max_receive_message_length': MESSAGE_BYTES,
    ...RECONNECT,
  });
  const inNamespace = (): Metadata => {
    const metadata = new Metadata();
    metadata.set('containerd-namespace', NAMESPACE);
    return metadata;
  };
  return {
    call: (name, request) => {
      const [path, asked, answered] = CALLS[name];
      return new Promise((resolve) => {
        client.makeUnaryRequest(
          `/containerd.services.${path}`,
          (value: object) => encode(asked, value),
          (bytes) => decode(answered, bytes),
          request,
          inNamespace(),
          { deadline: Date.now() + CALL_TIMEOUT_MS },
          (error, response) => resolve(error === null ? ok(response) : failed(refusal(error))),
        );
      });
    },
    read: async function* (digest, offset) {
      const stream = client.makeServerStreamRequest(
        '/containerd.services.content.v1.Content/Read',
        (value: object) => encode('Read', value),
        (bytes) => (decode('Piece', bytes) as { readonly data: Uint8Array }).data,
        { digest, offset },
        inNamespace(),
      );
      try {
        yield* stream as AsyncIterable<Uint8Array>;
      } finally {
        stream.cancel();
      }
    },
    write: (blob, lease) =>
      new Promise((resolve) => {
        const metadata = inNamespace();
        if (lease !== undefined) metadata.set('containerd-lease', lease);
        const stream = client.makeBidiStreamRequest(
          '/containerd.services.content.v1.Content/Write',
          (value: object) => encode('Write', value),
          (bytes) => bytes,
          metadata,
          { deadline: Date.now() + WRITE_TIMEOUT_MS },
        );
        const messages = Readable.from(writeMessages(blob, lease ?? 'skein'), { highWaterMark: 1 });
        messages.on('error', (error) => {
          resolve(failed(asSkeinError(error)));
          stream.cancel();
        });
        stream.on('error', (error: ServiceError) => {
          resolve(failed(refusal(error)));
          messages.destroy();
        });
        stream.once('status', ({ code }) => code === status.OK && resolve(ok(undefined)));
        stream.resume();
        const sink: Writable = stream;
        messages.pipe(sink);
      }),
    close: () => client.close(),
  };
}

async function* writeMessages(blob: ContentBlob, owner: string): AsyncGenerator<object> {
  const request = { ref: `${owner}-${blob.digest}`, total: blob.sizeBytes, expected: blob.digest };
  let offset = 0;
  for await (const bytes of blob.bytes) {
    for (let at = 0; at < bytes.length; at += WRITE_CHUNK_BYTES) {
      const data = bytes.subarray(at, at + WRITE_CHUNK_BYTES);
      yield { ...request, action: WRITE_ACTION.write, offset, data };
      offset += data.length;
    }
  }
  yield { ...request, action: WRITE_ACTION.commit, offset, labels: blob.labels };
}

function refusal({ code, details }: ServiceError): SkeinError {
  switch (code) {
    case status.NOT_FOUND:
      return new SkeinError('not-found', details);
    case status.ALREADY_EXISTS:
      return new SkeinError('already-exists', details);
    case status.UNIMPLEMENTED:
      return new SkeinError(
        'unsupported',
        "this container engine does not support containerd's image API",
      );
    default:
      return new SkeinError('unavailable', details);
  }
}
