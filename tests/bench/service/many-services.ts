// Services for the benchmark, written through the API of a peer.

import { text } from 'node:stream/consumers';
import type { Service } from 'kubernetes-types/core/v1.d.ts';
import type { ApiServer } from '../api/api-server.ts';
import { makeNamespace } from '../api/loads.ts';
import { POD_ADDRESS } from './two-machines.ts';

const NAMESPACE = 'full';
const services = `/api/v1/namespaces/${NAMESPACE}/services`;
const slices = `/apis/discovery.k8s.io/v1/namespaces/${NAMESPACE}/endpointslices`;
const MERGE = 'application/merge-patch+json';
const CLIENTS = 16;

export interface ManyServices {
  /** Adds Services with three pods each, until there are so many. */
  readonly fill: (count: number) => Promise<void>;
  /** A Service of its own with one pod, the real one. Gives its address. */
  readonly add: (name: string, port: number) => Promise<string>;
  /** Puts another pod in the place of that one: the same address with another port. */
  readonly move: (name: string, port: number) => Promise<unknown>;
  /** A write that affects no Service. */
  readonly writeElse: (turn: number) => Promise<unknown>;
}

interface Reply {
  readonly code: number | undefined;
  readonly said: string;
}

/** On a busy machine the outcome of a write may be unknown, and the write is then retried. */
async function write(
  server: ApiServer,
  ...asked: readonly [method: string, path: string, body: object, type?: string]
): Promise<Reply> {
  for (;;) {
    const answer = await server.open(...asked);
    const reply = { code: answer.statusCode, said: await text(answer) };
    if (reply.code !== 504) return reply;
  }
}

async function createAt(
  server: ApiServer,
  path: string,
  name: string,
  object: object,
): Promise<unknown> {
  const { code, said } = await write(server, 'POST', path, object);
  if (code === 409) return JSON.parse(await text(await server.open('GET', `${path}/${name}`)));
  if (code !== 201) throw new Error(`${name} is not created: ${said}`);
  return JSON.parse(said);
}

async function patchAt(server: ApiServer, path: string, change: object): Promise<void> {
  const { code, said } = await write(server, 'PATCH', path, change, MERGE);
  if (code !== 200) throw new Error(`${path} is not changed: ${said}`);
}

/** `node` is where the pods are said to be. */
export async function createManyServices(server: ApiServer, node: string): Promise<ManyServices> {
  await makeNamespace(server, NAMESPACE);
  const others = `/api/v1/namespaces/${NAMESPACE}/configmaps`;
  await server.ask('POST', others, { metadata: { name: 'other' } });
  let count = 0;

  const create = async (name: string, pods: readonly string[], port: number): Promise<string> => {
    const made = await createAt(server, services, name, {
      metadata: { name },
      spec: { ports: [{ port: 80 }] },
    });
    await createAt(server, slices, name, {
      metadata: { name, labels: { 'kubernetes.io/service-name': name } },
      addressType: 'IPv4',
      ports: [{ port }],
      endpoints: pods.map((address) => ({
        addresses: [address],
        nodeName: node,
        targetRef: { kind: 'Pod', namespace: NAMESPACE, name: address, uid: `${name}-${address}` },
      })),
    });
    return (made as Service).spec!.clusterIP!;
  };
  return {
    fill: async (wanted) => {
      const client = async (): Promise<void> => {
        while (count < wanted) {
          const index = count++;
          const pods = [1, 2, 3].map((last) => `10.91.${index % 250}.${last}`);
          await create(`service-${index}`, pods, 8080);
        }
      };
      await Promise.all(Array.from({ length: CLIENTS }, client));
    },
    add: (name, port) => {
      count += 1;
      return create(name, [POD_ADDRESS], port);
    },
    move: (name, port) => patchAt(server, `${slices}/${name}`, { ports: [{ port }] }),
    writeElse: (turn) => patchAt(server, `${others}/other`, { data: { turn: `${turn}` } }),
  };
}
