// The gRPC messages of the kubelet's device plugin API, v1beta1, with Kubernetes' field numbers. Pure.

import { protobufCodec } from '../../protobuf-codec.ts';

const one = (id: number, type: string): protobuf.IField => ({ id, type });
const many = (id: number, type: string): protobuf.IField => ({ id, type, rule: 'repeated' });
const textMap = (id: number): protobuf.IMapField => ({ id, type: 'string', keyType: 'string' });

const FIELDS = {
  Empty: {},
  Options: { preStartRequired: one(1, 'bool'), hasPreference: one(2, 'bool') },
  RegisterRequest: {
    version: one(1, 'string'),
    endpoint: one(2, 'string'),
    resourceName: one(3, 'string'),
  },
  Device: { id: one(1, 'string'), health: one(2, 'string') },
  DeviceList: { devices: many(1, 'Device') },
  Ids: { ids: many(1, 'string') },
  IdsOfContainers: { containers: many(1, 'Ids') },
  Choice: { available: many(1, 'string'), required: many(2, 'string'), count: one(3, 'int32') },
  Choices: { containers: many(1, 'Choice') },
  Mount: {
    containerPath: one(1, 'string'),
    hostPath: one(2, 'string'),
    isReadOnly: one(3, 'bool'),
  },
  DeviceFile: {
    containerPath: one(1, 'string'),
    hostPath: one(2, 'string'),
    permissions: one(3, 'string'),
  },
  CdiDevice: { name: one(1, 'string') },
  Allocation: {
    environment: textMap(1),
    mounts: many(2, 'Mount'),
    files: many(3, 'DeviceFile'),
    annotations: textMap(4),
    cdiDevices: many(5, 'CdiDevice'),
  },
  Allocations: { containers: many(1, 'Allocation') },
};

const MESSAGES = {
  nested: Object.fromEntries(Object.entries(FIELDS).map(([name, fields]) => [name, { fields }])),
};

interface Ids {
  readonly ids: readonly string[];
}
interface Paths {
  readonly containerPath: string;
  readonly hostPath: string;
}
interface PerContainer<T> {
  readonly containers: readonly T[];
}

export interface Allocation {
  readonly environment: Readonly<Record<string, string>>;
  readonly mounts: readonly (Paths & { readonly isReadOnly: boolean })[];
  readonly files: readonly (Paths & { readonly permissions: string })[];
  readonly annotations: Readonly<Record<string, string>>;
  readonly cdiDevices: readonly { readonly name: string }[];
}

export interface Messages {
  readonly Empty: object;
  readonly Options: { readonly preStartRequired: boolean; readonly hasPreference: boolean };
  readonly RegisterRequest: Readonly<Record<'version' | 'endpoint' | 'resourceName', string>>;
  readonly DeviceList: { readonly devices: readonly Readonly<Record<'id' | 'health', string>>[] };
  readonly Ids: Ids;
  readonly IdsOfContainers: PerContainer<Ids>;
  readonly Choices: PerContainer<{
    readonly available: readonly string[];
    readonly required: readonly string[];
    readonly count: number;
  }>;
  readonly Allocations: PerContainer<Allocation>;
}

export const API_VERSION = 'v1beta1';

/** A call in the form that a gRPC client or server takes. */
export interface Method<Request, Response> {
  readonly path: string;
  readonly requestStream: false;
  readonly responseStream: boolean;
  readonly requestSerialize: (value: Request) => Buffer;
  readonly requestDeserialize: (bytes: Buffer) => Request;
  readonly responseSerialize: (value: Response) => Buffer;
  readonly responseDeserialize: (bytes: Buffer) => Response;
}

const codec = protobufCodec(MESSAGES, { defaults: true, arrays: true, objects: true });
const { encode } = codec;
const decode = <N extends keyof Messages>(name: N, bytes: Buffer): Messages[N] =>
  codec.decode(name, bytes) as Messages[N];

const method = <I extends keyof Messages, O extends keyof Messages>(
  name: string,
  request: I,
  response: O,
): Method<Messages[I], Messages[O]> => ({
  path: `/${API_VERSION}.${name}`,
  requestStream: false,
  responseStream: response === 'DeviceList',
  requestSerialize: (value) => encode(request, value),
  requestDeserialize: (bytes) => decode(request, bytes),
  responseSerialize: (value) => encode(response, value),
  responseDeserialize: (bytes) => decode(response, bytes),
});

export const REGISTER = method('Registration/Register', 'RegisterRequest', 'Empty');

export const PLUGIN_METHODS = {
  options: method('DevicePlugin/GetDevicePluginOptions', 'Empty', 'Options'),
  watch: method('DevicePlugin/ListAndWatch', 'Empty', 'DeviceList'),
  prefer: method('DevicePlugin/GetPreferredAllocation', 'Choices', 'IdsOfContainers'),
  allocate: method('DevicePlugin/Allocate', 'IdsOfContainers', 'Allocations'),
  preStart: method('DevicePlugin/PreStartContainer', 'Ids', 'Empty'),
};
