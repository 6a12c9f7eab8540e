// The gRPC messages between a node and its DRA drivers, with Kubernetes' names and field numbers. Drivers and their
// tests use both directions.

import { protobufCodec } from '../../protobuf-codec.ts';

const text = (id: number) => ({ id, type: 'string' });
const texts = (id: number) => ({ id, type: 'string', rule: 'repeated' });
type Fields = Readonly<Record<string, protobuf.IField & { readonly keyType?: string }>>;
const message = (fields: Fields) => ({ fields });

const MESSAGES = {
  nested: {
    InfoRequest: message({}),
    PluginInfo: message({
      type: text(1),
      name: text(2),
      endpoint: text(3),
      supportedVersions: texts(4),
    }),
    RegistrationStatus: message({
      pluginRegistered: { id: 1, type: 'bool' },
      error: text(2),
    }),
    RegistrationStatusResponse: message({}),
    Claim: message({ namespace: text(1), uid: text(2), name: text(3) }),
    ClaimsRequest: message({ claims: { id: 1, type: 'Claim', rule: 'repeated' } }),
    Device: message({
      requestNames: texts(1),
      poolName: text(2),
      deviceName: text(3),
      cdiDeviceIds: texts(4),
    }),
    PrepareOutcome: message({
      devices: { id: 1, type: 'Device', rule: 'repeated' },
      error: text(2),
    }),
    PrepareResponse: message({
      claims: { id: 1, keyType: 'string', type: 'PrepareOutcome' },
    }),
    UnprepareOutcome: message({ error: text(1) }),
    UnprepareResponse: message({
      claims: { id: 1, keyType: 'string', type: 'UnprepareOutcome' },
    }),
  },
};

export interface PluginInfo {
  readonly type: string;
  readonly name: string;
  readonly endpoint: string;
  readonly supportedVersions: readonly string[];
}

export interface RegistrationStatus {
  readonly pluginRegistered: boolean;
  readonly error: string;
}

export interface ClaimsRequest {
  readonly claims: readonly {
    readonly namespace: string;
    readonly uid: string;
    readonly name: string;
  }[];
}

/** By the uid of the claim. */
export interface PrepareResponse {
  readonly claims: Readonly<
    Record<
      string,
      {
        readonly devices: readonly {
          readonly requestNames: readonly string[];
          readonly poolName: string;
          readonly deviceName: string;
          readonly cdiDeviceIds: readonly string[];
        }[];
        readonly error: string;
      }
    >
  >;
}

export interface UnprepareResponse {
  readonly claims: Readonly<Record<string, { readonly error: string }>>;
}

interface Messages {
  readonly InfoRequest: object;
  readonly PluginInfo: PluginInfo;
  readonly RegistrationStatus: RegistrationStatus;
  readonly RegistrationStatusResponse: object;
  readonly ClaimsRequest: ClaimsRequest;
  readonly PrepareResponse: PrepareResponse;
  readonly UnprepareResponse: UnprepareResponse;
}
type MessageName = keyof Messages;

/** The request and response messages, by the path of the call. */
export const PLUGIN_CALLS = {
  '/pluginregistration.Registration/GetInfo': ['InfoRequest', 'PluginInfo'],
  '/pluginregistration.Registration/NotifyRegistrationStatus': [
    'RegistrationStatus',
    'RegistrationStatusResponse',
  ],
  '/k8s.io.kubelet.pkg.apis.dra.v1.DRAPlugin/NodePrepareResources': [
    'ClaimsRequest',
    'PrepareResponse',
  ],
  '/k8s.io.kubelet.pkg.apis.dra.v1.DRAPlugin/NodeUnprepareResources': [
    'ClaimsRequest',
    'UnprepareResponse',
  ],
} as const satisfies Readonly<Record<string, readonly [MessageName, MessageName]>>;

export type PluginCall = keyof typeof PLUGIN_CALLS;
export type PluginRequest<C extends PluginCall> = Messages[(typeof PLUGIN_CALLS)[C][0]];
export type PluginResponse<C extends PluginCall> = Messages[(typeof PLUGIN_CALLS)[C][1]];

/** The `PluginInfo.type` of DRA drivers. */
export const DEVICE_DRIVER = 'DRAPlugin';
/** The entry in `supportedVersions` of a driver that supports these calls. */
export const SUPPORTED_VERSION = 'v1.DRAPlugin';

const READING = { longs: Number, defaults: true, arrays: true, objects: true } as const;

export const { encode: encodeMessage, decode: decodeMessage } = protobufCodec(MESSAGES, READING);
