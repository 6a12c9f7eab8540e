// Puts encoded objects into envelopes, lists and watch events, without encoding them again.
//
//   object  "k8s\0" Unknown { typeMeta, raw: its message }
//   list    "k8s\0" Unknown { typeMeta, raw: { metadata, item, item, ... } }
//   event   length of the rest, WatchEvent { type, object { raw: the object as above } }

import {
  DELIMITED,
  putBytes,
  putDelimited,
  putNumber,
  putTag,
  putText,
  written,
  writtenBytes,
  type Backward,
} from './backward-writer.ts';
import { encodeMessage } from './encode.ts';
import { messageOfKind } from './messages.ts';

/** The type metadata in a protobuf envelope. */
export interface TypeMeta {
  readonly apiVersion: string;
  readonly kind: string;
}

/** An object encoded as a list item, with the type metadata for its envelope. */
export interface EncodedObject {
  readonly type: TypeMeta;
  readonly item: Uint8Array;
}

export const isEncoded = (object: unknown): object is EncodedObject =>
  (object as Partial<EncodedObject>).item instanceof Uint8Array;

const MAGIC = Buffer.from('k8s\0');

/** Writes the part of the envelope that precedes a content of this length. */
function putEnvelope(out: Backward, { apiVersion, kind }: TypeMeta, length: number): void {
  putNumber(out, length);
  putTag(out, 2, DELIMITED);
  putDelimited(out, 1, () => {
    putDelimited(out, 2, () => putText(out, kind));
    putDelimited(out, 1, () => putText(out, apiVersion));
  });
  putBytes(out, MAGIC);
}

/** Throws for a kind without a protobuf message. */
export function encodeObject(object: TypeMeta): Uint8Array {
  const { apiVersion, kind } = object;
  const content = encodeMessage(messageOfKind(apiVersion, kind)!, object);
  return Buffer.concat([written((out) => putEnvelope(out, object, content.length)), content]);
}

/** Everything of a list but its items. */
export interface ListHead extends TypeMeta {
  readonly metadata: object;
}

/**
 * Yields a protobuf list in chunks. The envelope begins with the total length, so the items' length is needed first.
 */
export function* listFrame(
  head: ListHead,
  itemsLength: number,
  items: Iterable<Uint8Array>,
): Generator<Uint8Array> {
  const metadata = encodeMessage('meta.v1.ListMeta', head.metadata);
  yield written((out) => {
    putDelimited(out, 1, () => putBytes(out, metadata));
    putEnvelope(out, head, writtenBytes(out) + itemsLength);
  });
  yield* items;
}

/** The message of a list item, without its tag and length prefix. The prefix ends with the first byte below 128. */
const messageOf = (item: Uint8Array): Uint8Array =>
  item.subarray(item.findIndex((byte, at) => at > 0 && byte < 0x80) + 1);

/** The size of a watch event's length prefix. */
export const LENGTH_BYTES = 4;

export function eventFrame(eventType: string, { type, item }: EncodedObject): Uint8Array {
  const content = messageOf(item);
  const event = written((out) => {
    putDelimited(out, 2, () =>
      putDelimited(out, 1, () => {
        putBytes(out, content);
        putEnvelope(out, type, content.length);
      }),
    );
    putDelimited(out, 1, () => putText(out, eventType));
  });
  const frame = Buffer.allocUnsafe(LENGTH_BYTES + event.length);
  frame.writeUInt32BE(event.length);
  frame.set(event, LENGTH_BYTES);
  return frame;
}
