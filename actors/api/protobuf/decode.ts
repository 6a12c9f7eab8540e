// Decodes Kubernetes' protobuf form into the same plain object as its JSON.
//
//   "k8s\0" Unknown { typeMeta { apiVersion kind }  raw: the object's own message  contentEncoding  contentType }

import { Reader } from 'protobufjs/minimal.js';
import { bufferOf, setOwnField } from '../../../runtime/index.ts';
import { badRequest, StatusError } from '../status.ts';
import { checkJsonText, tooManyValues, type Shape } from '../request/body-shape.ts';
import type { JsonObject } from '../request/json-object.ts';
import { DELIMITED, FIXED64, VARINT } from './backward-writer.ts';
import { messageFields, messageOfKind, PROTOBUF_TYPE } from './messages.ts';
import type { MessageField, MessageFields } from './messages.ts';
import { otherShape } from './other-shapes.ts';
import { readSpecial } from './special-forms.ts';

const MAGIC = Buffer.from('k8s\0');

const UTF8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** Counts the items and fields that are decoded, and throws 413 when they are too many. */
interface Counter {
  readonly add: (values: number) => void;
  /** Counts the values in JSON that a message embeds. */
  readonly addJson: (text: string) => void;
}

function createCounter(limits: Shape | undefined): Counter {
  let count = 0;
  const add = (values: number): void => {
    count += values;
    if (limits !== undefined && count > limits.values)
      throw tooManyValues('the body', limits.values);
  };
  return {
    add,
    addJson: (text) => {
      if (limits !== undefined) add(checkJsonText(text, limits));
    },
  };
}

/** Decodes a protobuf body, with its apiVersion and kind. Throws 400, or 413 beyond the limits. */
export function decodeProtobuf(body: Uint8Array, limits?: Shape): JsonObject {
  const bytes = bufferOf(body);
  if (!bytes.subarray(0, MAGIC.length).equals(MAGIC)) {
    throw badRequest(
      `provided data does not appear to be a protobuf message, expected prefix [${[...MAGIC].join(' ')}]`,
    );
  }
  const { apiVersion, kind, raw, contentEncoding, contentType } = wellFormed(() =>
    readUnknown(bytes.subarray(MAGIC.length)),
  );
  if (contentEncoding !== '' || (contentType !== '' && contentType !== PROTOBUF_TYPE)) {
    throw badRequest(
      `the protobuf body holds ${JSON.stringify(contentType)} encoded as ${JSON.stringify(contentEncoding)}: send a plain ${PROTOBUF_TYPE}`,
    );
  }
  if (kind === '') throw badRequest("Object 'Kind' is missing in the protobuf body");
  if (apiVersion === '') throw badRequest("Object 'apiVersion' is missing in the protobuf body");
  const message = messageOfKind(apiVersion, kind);
  if (message === undefined) {
    throw badRequest(
      `no kind ${JSON.stringify(kind)} is registered for version ${JSON.stringify(apiVersion)} in protobuf: send it as JSON`,
    );
  }
  const object = { apiVersion, kind };
  wellFormed(() => readMessage(object, messageFields(message)!, raw, createCounter(limits)));
  return object;
}

/** Reports a decoding error as a client error. */
function wellFormed<T>(read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (error instanceof StatusError) throw error;
    throw badRequest(`the body is not valid protobuf: ${(error as Error).message}`);
  }
}

interface Unknown {
  apiVersion: string;
  kind: string;
  raw: Uint8Array;
  contentEncoding: string;
  contentType: string;
}

function readUnknown(bytes: Uint8Array): Unknown {
  const unknown: Unknown = {
    apiVersion: '',
    kind: '',
    raw: new Uint8Array(),
    contentEncoding: '',
    contentType: '',
  };
  eachField(bytes, (reader, number, wireType) => {
    if (wireType !== DELIMITED || number > 4) return false;
    const content = reader.bytes();
    if (number === 1) {
      eachField(content, (inner, innerNumber, innerType) => {
        if (innerType !== DELIMITED || innerNumber > 2) return false;
        unknown[innerNumber === 1 ? 'apiVersion' : 'kind'] = UTF8.decode(inner.bytes());
        return true;
      });
    } else if (number === 2) unknown.raw = content;
    else unknown[number === 3 ? 'contentEncoding' : 'contentType'] = UTF8.decode(content);
    return true;
  });
  return unknown;
}

/**
 * Calls `take` for each field of a message. Fields that `take` rejects are skipped, like unknown fields in Kubernetes.
 */
export function eachField(
  bytes: Uint8Array,
  take: (reader: Reader, number: number, wireType: number) => boolean,
): void {
  const reader = Reader.create(bytes);
  while (reader.pos < reader.len) {
    const tag = reader.tag();
    const number = tag >>> 3;
    if (!take(reader, number, tag & 7)) reader.skipType(tag & 7, 0, number);
  }
}

function readMessage(
  target: JsonObject,
  fields: MessageFields,
  bytes: Uint8Array,
  counter: Counter,
): void {
  eachField(bytes, (reader, number, wireType) => {
    const field = fields.get(number);
    if (field === undefined) return false;
    readField(target, field, reader, wireType, counter);
    return true;
  });
}

function readField(
  target: JsonObject,
  field: MessageField,
  reader: Reader,
  wireType: number,
  counter: Counter,
): void {
  const { name, type, shape } = field;
  if (name === undefined) {
    readMessage(target, messageFields(type)!, delimited(field, reader, wireType), counter);
    return;
  }
  if (shape === 'map') {
    readEntry(
      (target[name] ??= {}) as JsonObject,
      field,
      delimited(field, reader, wireType),
      counter,
    );
    return;
  }
  if (shape === 'list') {
    readItems((target[name] ??= []) as unknown[], field, reader, wireType, counter);
    return;
  }
  const fields = messageFields(type);
  if (fields !== undefined && otherShape(type) === undefined) {
    // A message may be sent in several parts, which are merged.
    const inner = (target[name] ??= {}) as JsonObject;
    counter.add(1);
    readMessage(inner, fields, delimited(field, reader, wireType), counter);
    return;
  }
  const value = readValue(field, reader, wireType, counter);
  const isZero = value === '' || value === 0 || value === false;
  if (value === undefined || (field.omitsZero && isZero)) {
    // Go's protobuf encoder sends every field, including the fields that JSON omits, so these are not counted.
    counter.add(-1);
    delete target[name];
  } else target[name] = value;
}

function readItems(
  items: unknown[],
  field: MessageField,
  reader: Reader,
  wireType: number,
  counter: Counter,
): void {
  const isPacked = wireType === DELIMITED && VARINTS.has(field.type);
  if (!isPacked) {
    items.push(readValue(field, reader, wireType, counter) ?? null);
    return;
  }
  const packed = Reader.create(reader.bytes());
  while (packed.pos < packed.len) items.push(readValue(field, packed, VARINT, counter));
}

function readEntry(
  target: JsonObject,
  field: MessageField,
  bytes: Uint8Array,
  counter: Counter,
): void {
  let key = '';
  let value: unknown;
  eachField(bytes, (reader, number, wireType) => {
    if (number === 1) key = UTF8.decode(delimited(field, reader, wireType));
    else if (number === 2) value = readValue(field, reader, wireType, counter);
    else return false;
    return true;
  });
  if (value === undefined) counter.add(1);
  value ??= field.type === 'string' || field.type === 'bytes' ? '' : null;
  setOwnField(target, key, value);
}

const VARINTS: ReadonlySet<string> = new Set(['int32', 'int64', 'bool']);

/** Decodes a value; undefined for one that would be null in JSON. */
function readValue(
  field: MessageField,
  reader: Reader,
  wireType: number,
  counter: Counter,
): unknown {
  counter.add(1);
  const { type } = field;
  if (VARINTS.has(type)) {
    expect(field, wireType, VARINT);
    if (type === 'int32') return reader.int32();
    return type === 'bool' ? reader.bool() : Number(reader.int64());
  }
  if (type === 'double') {
    expect(field, wireType, FIXED64);
    return reader.double();
  }
  const bytes = delimited(field, reader, wireType);
  if (type === 'string') return UTF8.decode(bytes);
  if (type === 'bytes') return Buffer.from(bytes).toString('base64');
  const fields = messageFields(type);
  if (fields === undefined) return readSpecial(type, bytes, counter.addJson);
  const inner: JsonObject = {};
  readMessage(inner, fields, bytes, counter);
  return otherShape(type)?.fromFields(inner) ?? inner;
}

function delimited(field: MessageField, reader: Reader, wireType: number): Uint8Array {
  expect(field, wireType, DELIMITED);
  return reader.bytes();
}

function expect({ name, type }: MessageField, wireType: number, wanted: number): void {
  if (wireType !== wanted) {
    throw new Error(`wrong wireType = ${wireType} for field ${name ?? type}`);
  }
}
