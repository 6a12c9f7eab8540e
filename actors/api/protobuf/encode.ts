// Encodes objects as protobuf messages. Properties for which the message has no field are omitted.

import { memoized } from '../../values/bounded-cache.ts';
import type { JsonObject } from '../request/json-object.ts';
import {
  DELIMITED,
  FIXED64,
  putBytes,
  putDelimited,
  putDouble,
  putNumber,
  putTag,
  putText,
  VARINT,
  written,
  writtenBytes,
  type Backward,
} from './backward-writer.ts';
import { messageFields, type MessageField } from './messages.ts';
import { otherShape } from './other-shapes.ts';
import { putSpecial } from './special-forms.ts';

/** Writes a value, with a length prefix if its wire type needs one. */
type Put = (out: Backward, value: unknown) => void;

interface Coding {
  readonly wireType: number;
  readonly put: Put;
}

/** A field, ready to be written. */
interface Part extends Coding {
  readonly name: string | undefined;
  readonly number: number;
  readonly shape: MessageField['shape'];
}

const number: Coding = { wireType: VARINT, put: (out, value) => putNumber(out, Number(value)) };

const delimited = (put: Put): Coding => ({
  wireType: DELIMITED,
  put: (out, value) => {
    const before = writtenBytes(out);
    put(out, value);
    putNumber(out, writtenBytes(out) - before);
  },
});

const textOf = (value: unknown): string => (typeof value === 'string' ? value : '');

const text = delimited((out, value) => putText(out, textOf(value)));

const SCALARS: Readonly<Record<string, Coding>> = {
  int32: number,
  int64: number,
  bool: number,
  double: { wireType: FIXED64, put: (out, value) => putDouble(out, Number(value)) },
  string: text,
  bytes: delimited((out, value) => putBytes(out, Buffer.from(textOf(value), 'base64'))),
};

function codingOf(type: string): Coding {
  const scalar = SCALARS[type];
  if (scalar !== undefined) return scalar;
  if (messageFields(type) === undefined) {
    return delimited((out, value) => putSpecial(out, type, value));
  }
  const shape = otherShape(type);
  // Looked up lazily, since messages may be recursive.
  let parts: readonly Part[] | undefined;
  return delimited((out, value) => {
    parts ??= partsOf(type);
    putFields(out, parts, (shape === undefined ? value : shape.toFields(value)) ?? {});
  });
}

/** The fields of a message, in reverse order. */
const partsOf = memoized((message: string): readonly Part[] =>
  [...messageFields(message)!]
    .map(([field, { name, type, shape }]) => ({ name, number: field, shape, ...codingOf(type) }))
    .sort((a, b) => b.number - a.number),
);

function putFields(out: Backward, parts: readonly Part[], object: unknown): void {
  for (const part of parts) {
    if (part.name === undefined) {
      putOuterFields(out, part, object);
      continue;
    }
    const value = (object as JsonObject)[part.name];
    if (value === undefined || value === null) continue;
    if (part.shape === 'one') putField(out, part, value);
    else if (part.shape === 'list') putItems(out, part, value as readonly unknown[]);
    else putEntries(out, part, value as JsonObject);
  }
}

function putField(out: Backward, { number: field, wireType, put }: Part, value: unknown): void {
  put(out, value);
  putTag(out, field, wireType);
}

/** Writes an embedded message whose fields are inlined in the parent object in JSON. */
function putOuterFields(out: Backward, part: Part, object: unknown): void {
  const before = writtenBytes(out);
  part.put(out, object);
  // An empty message consists only of its length, a zero byte, and is dropped.
  if (writtenBytes(out) - before === 1) out.start++;
  else putTag(out, part.number, part.wireType);
}

function putItems(out: Backward, part: Part, items: readonly unknown[]): void {
  for (let at = items.length - 1; at >= 0; at--) putField(out, part, items[at]);
}

function putEntries(out: Backward, part: Part, values: JsonObject): void {
  const keys = Object.keys(values);
  for (let at = keys.length - 1; at >= 0; at--) {
    const key = keys[at]!;
    const before = writtenBytes(out);
    part.put(out, values[key]);
    putTag(out, 2, part.wireType);
    text.put(out, key);
    putTag(out, 1, DELIMITED);
    putNumber(out, writtenBytes(out) - before);
    putTag(out, part.number, DELIMITED);
  }
}

/** The number of the field with a list's items. */
const ITEMS = 2;

/** The object's own message as an item of a list: a tag and its length go before it. */
export const encodeItem = (message: string, object: unknown): Uint8Array =>
  written((out) => putDelimited(out, ITEMS, () => putFields(out, partsOf(message), object)));

/** The object's own message, without apiVersion and kind. `message` is its name in the table. */
export const encodeMessage = (message: string, object: unknown): Uint8Array =>
  written((out) => putFields(out, partsOf(message), object));
