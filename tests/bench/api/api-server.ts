// Starts the two API servers on loopback, each with its own on-disk store: a Skein peer, and kube-apiserver with etcd.

import { mkdirSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { Agent, request, type RequestOptions } from 'node:https';
import { join } from 'node:path';
import { tlsOf } from '../../../cli/client/https-transport.ts';
import { startChild } from '../../../cli/machines/demo/child-peer.ts';
import { readKubeconfig } from '../../../cli/client/kubeconfig/kubeconfig.ts';
import { PROGRAM } from '../../program.ts';
import { somePorts } from '../../some-ports.ts';
import { startApiserver } from '../../upstream/kube-apiserver.ts';

const JSON_TYPE = 'application/json';

/** The types of the body and of the answer are JSON by default. */
type Asked = [method: string, path: string, body?: unknown, type?: string, accept?: string];

export interface ApiServer {
  readonly name: string;
  /** Resolves when the response headers arrive. Connections are kept alive. */
  readonly open: (...asked: Asked) => Promise<IncomingMessage>;
  /** Resolves with the length of a successful response, and throws on any other, with its code as the cause. */
  readonly ask: (...asked: Asked) => Promise<number>;
  /** Of the server and its store. */
  readonly pids: readonly number[];
  readonly stop: () => Promise<unknown>;
}

type Access = Pick<RequestOptions, 'host' | 'port' | 'headers'> & Record<string, unknown>;

function client(
  { name, pids, stop }: Pick<ApiServer, 'name' | 'pids' | 'stop'>,
  access: Access,
): ApiServer {
  const agent = new Agent({ keepAlive: true });
  const open: ApiServer['open'] = (method, path, body, type = JSON_TYPE, accept = JSON_TYPE) => {
    const sent = body === undefined ? undefined : Buffer.from(JSON.stringify(body));
    const headers = {
      ...(access.headers as Record<string, string>),
      accept,
      ...(sent === undefined ? {} : { 'content-type': type, 'content-length': sent.length }),
    };
    return new Promise((answered, failed) => {
      const asked = request({ ...access, agent, method, path, headers }, answered);
      asked.on('error', failed);
      asked.end(sent);
    });
  };
  return {
    name,
    pids,
    open,
    ask: async (...asked) => {
      const response = await open(...asked);
      let length = 0;
      for await (const piece of response) length += (piece as Buffer).length;
      const { statusCode = 0 } = response;
      if (statusCode > 299)
        throw new Error(`${name}: ${asked[0]} ${asked[1]} gave ${statusCode}`, {
          cause: statusCode,
        });
      return length;
    },
    stop: async () => {
      agent.destroy();
      await stop();
    },
  };
}

export async function startKubernetes(directory: string): Promise<ApiServer> {
  const { port, token, pids, stop } = await startApiserver(join(directory, 'kubernetes'));
  const headers = { authorization: `Bearer ${token}` };
  const access = { host: '127.0.0.1', port, headers, rejectUnauthorized: false };
  return client({ name: 'Kubernetes', pids, stop }, access);
}

export async function startSkein(directory: string, program = PROGRAM): Promise<ApiServer> {
  const own = join(directory, 'skein');
  mkdirSync(own, { recursive: true });
  const [mesh, api] = await somePorts(2);
  const peer = startChild({
    name: 'peer-1',
    program,
    args: [
      'up',
      '--name=peer-1',
      `--data=${join(own, 'data')}`,
      '--driver=process',
      `--mesh-listen=127.0.0.1:${mesh}`,
      `--api-listen=127.0.0.1:${api}`,
    ],
    logFile: join(own, 'log'),
  });
  const { kubeconfig } = await peer.ready;
  return serverOf(kubeconfig, api!, [peer.pid], peer.stop);
}

/** A peer that runs already, at that port of loopback. */
export function serverOf(
  kubeconfig: string,
  port: number,
  pids: readonly number[],
  stop: ApiServer['stop'] = () => Promise.resolve(),
): ApiServer {
  const [access] = readKubeconfig(kubeconfig).peers;
  const place = { ...tlsOf(access!), host: '127.0.0.1', port, headers: {} };
  return client({ name: 'Skein', pids, stop }, place);
}
