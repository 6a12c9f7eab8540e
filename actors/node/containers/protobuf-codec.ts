// Encodes and decodes the protobuf messages of engines and plugins.

import protobuf from 'protobufjs/light.js';

export interface ProtobufCodec {
  readonly encode: (type: string, value: object) => Buffer;
  readonly decode: (type: string, bytes: Uint8Array) => object;
}

/** `reading` says how decoded fields are represented. */
export function protobufCodec(
  messages: protobuf.INamespace,
  reading: protobuf.IConversionOptions,
): ProtobufCodec {
  const root = protobuf.Root.fromJSON(messages);
  return {
    encode: (name, value) => {
      const type = root.lookupType(name);
      return Buffer.from(type.encode(type.fromObject(value)).finish());
    },
    decode: (name, bytes) => {
      const type = root.lookupType(name);
      return type.toObject(type.decode(bytes), reading);
    },
  };
}
