// A small driver for fake devices: it publishes them, registers at a node through its socket, and describes in a CDI
// file what containers get.

import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Server, ServerCredentials, type sendUnaryData, type ServerUnaryCall } from '@grpc/grpc-js';
import {
  decodeMessage,
  DEVICE_DRIVER,
  encodeMessage,
  PLUGIN_CALLS,
  SUPPORTED_VERSION,
  type ClaimsRequest,
  type PluginCall,
  type PrepareResponse,
} from '../../../../../actors/node/containers/devices/plugins/plugin-protocol.ts';
import type {
  ResourceClaim,
  ResourceSlice,
} from '../../../../../actors/kinds/resource/device-kinds.ts';

export interface FakeDriverOptions {
  readonly name: string;
  readonly node: string;
  readonly devices: readonly string[];
  /** Where nodes look for sockets. */
  readonly registry: string;
  /** Where container engines look for CDI files. */
  readonly cdi: string;
  /** Writes the slice into the API. */
  readonly publish: (slice: ResourceSlice) => Promise<void>;
  /** Reads a claim from the API. */
  readonly claim: (namespace: string, name: string) => Promise<ResourceClaim | undefined>;
}

export interface FakeDriver {
  /** `prepare NAME` and `unprepare NAME`, in order. */
  readonly calls: readonly string[];
  readonly stop: () => Promise<void>;
}

type Answer = (request: object) => Promise<object>;

export async function startFakeDriver(options: FakeDriverOptions): Promise<FakeDriver> {
  const { name, node, devices, registry, cdi, publish, claim } = options;
  const calls: string[] = [];
  const kind = `${name}/device`;
  const results = async (one: ClaimsRequest['claims'][number]) => {
    const found = await claim(one.namespace, one.name);
    return (found?.status?.allocation?.devices?.results ?? []).filter(
      ({ driver }) => driver === name,
    );
  };
  const prepare = async (one: ClaimsRequest['claims'][number]) => {
    calls.push(`prepare ${one.name}`);
    const given = (await results(one)).map(({ request, pool, device }) => ({
      requestNames: [request],
      poolName: pool,
      deviceName: device,
      cdiDeviceIds: [`${kind}=${device}`],
    }));
    return [one.uid, { devices: given, error: '' }] as const;
  };
  const answers: Readonly<Record<PluginCall, Answer>> = {
    '/pluginregistration.Registration/GetInfo': async () => ({
      type: DEVICE_DRIVER,
      name,
      endpoint: '',
      supportedVersions: [SUPPORTED_VERSION],
    }),
    '/pluginregistration.Registration/NotifyRegistrationStatus': async () => ({}),
    '/k8s.io.kubelet.pkg.apis.dra.v1.DRAPlugin/NodePrepareResources': async (request) => {
      const { claims } = request as ClaimsRequest;
      const done = await Promise.all(claims.map(prepare));
      return { claims: Object.fromEntries(done) } satisfies PrepareResponse;
    },
    '/k8s.io.kubelet.pkg.apis.dra.v1.DRAPlugin/NodeUnprepareResources': async (request) => {
      const { claims } = request as ClaimsRequest;
      for (const one of claims) calls.push(`unprepare ${one.name}`);
      return { claims: Object.fromEntries(claims.map(({ uid }) => [uid, { error: '' }])) };
    },
  };

  await mkdir(cdi, { recursive: true });
  const described = devices.map((device) => ({
    name: device,
    containerEdits: { env: [`DEVICE_${device.toUpperCase().replaceAll('-', '_')}=given`] },
  }));
  const spec = { cdiVersion: '0.6.0', kind, devices: described };
  await writeFile(join(cdi, `${name}.json`), JSON.stringify(spec));
  await publish({
    apiVersion: 'resource.k8s.io/v1',
    kind: 'ResourceSlice',
    metadata: { name: `${node}-${name}` },
    spec: {
      driver: name,
      nodeName: node,
      pool: { name: node, generation: 1, resourceSliceCount: 1 },
      devices: devices.map((device) => ({ name: device })),
    },
  });
  const server = new Server();
  const paths = Object.keys(PLUGIN_CALLS) as PluginCall[];
  const methods = paths.map((path) => {
    const [there, back] = PLUGIN_CALLS[path];
    return [
      path,
      {
        path,
        requestStream: false,
        responseStream: false,
        requestDeserialize: (bytes: Buffer) => decodeMessage(there, bytes),
        requestSerialize: (value: object) => encodeMessage(there, value),
        responseDeserialize: (bytes: Buffer) => decodeMessage(back, bytes),
        responseSerialize: (value: object) => encodeMessage(back, value),
      },
    ] as const;
  });
  const handler =
    (answer: Answer) =>
    (call: ServerUnaryCall<object, object>, reply: sendUnaryData<object>): void => {
      answer(call.request).then(
        (value) => reply(null, value),
        (error: Error) => reply({ details: error.message }),
      );
    };
  server.addService(
    Object.fromEntries(methods),
    Object.fromEntries(paths.map((path) => [path, handler(answers[path])])),
  );
  await mkdir(registry, { recursive: true });
  const socket = join(registry, `${name}.sock`);
  await new Promise<void>((resolve, reject) => {
    server.bindAsync(`unix://${socket}`, ServerCredentials.createInsecure(), (error) =>
      error === null ? resolve() : reject(error),
    );
  });
  return {
    calls,
    stop: async () => {
      server.forceShutdown();
      await rm(socket, { force: true });
    },
  };
}
