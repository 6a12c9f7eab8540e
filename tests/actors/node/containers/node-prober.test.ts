// Probes over the network: what is sent, and which answers count.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type IncomingHttpHeaders, type Server as HttpServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Server, ServerCredentials, type sendUnaryData, type ServerUnaryCall } from '@grpc/grpc-js';
import { createNodeProber } from '../../../../actors/node/containers/pod/node-prober.ts';
import type { ProbeOutcome } from '../../../../actors/node/containers/pod/probe-result.ts';
import type { ProbeTarget } from '../../../../actors/node/containers/pod/prober.ts';
import { failed, SkeinError } from '../../../../runtime/index.ts';

interface Asked {
  readonly service: string;
}

const HOST = '127.0.0.1';
const prober = createNodeProber({
  exec: async () => failed(new SkeinError('unsupported', 'not here')),
});
const inspect = (target: ProbeTarget): Promise<ProbeOutcome> =>
  prober.probe(target, new AbortController().signal);

describe('probes by http', () => {
  it('send the headers of the manifest in place of the defaults, and treat 200 to 299 as success', async () => {
    const seen: IncomingHttpHeaders[] = [];
    const server = createServer((request, response) => {
      seen.push(request.headers);
      response.writeHead(Number(request.url!.slice(1))).end();
    });
    server.listen(0, HOST);
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    const ask = (path: string, more: Partial<ProbeTarget> = {}): Promise<ProbeOutcome> => {
      const headers = [
        ['Host', 'shop.example'],
        ['X-Two', 'a'],
        ['X-Two', 'b'],
        ['Accept', ''],
      ] as const;
      const target = { type: 'http', isTls: false, host: HOST, port, path, headers } as const;
      return inspect({ ...target, timeoutMs: 5_000, ...more } as ProbeTarget);
    };
    assert.equal(await ask('/200'), undefined);
    assert.equal(await ask('/404'), 'HTTP probe failed with statuscode: 404');
    // A hook only needs a response, whatever its status.
    assert.equal(await ask('/404', { isHook: true }), undefined);
    const [headers] = seen;
    assert.deepEqual([headers!.host, headers!['x-two']], ['shop.example', 'a, b']);
    assert.match(headers!['user-agent']!, /^kube-probe\//);
    assert.equal(headers!.accept, undefined);
    server.close();
  });
});

describe('a hook by https', () => {
  it('is repeated by http when the server has no TLS, without the password; a probe is not', async () => {
    const seen: IncomingHttpHeaders[] = [];
    const server = createServer(({ headers }, response) => {
      seen.push(headers);
      response.end();
    });
    server.listen(0, HOST);
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    const headers = [
      ['Authorization', 'Basic x'],
      ['X-Sent', 'yes'],
    ] as const;
    const target = { type: 'http', isTls: true, host: HOST, port, path: '/', headers } as const;
    const probed = await inspect({ ...target, timeoutMs: 5_000 });
    assert.ok(typeof probed === 'string' && probed.includes('wrong version number'));
    assert.deepEqual(await inspect({ ...target, timeoutMs: 5_000, isHook: true }), {
      warning: `request to HTTPS lifecycle hook ${HOST}:${port} got HTTP response, retry with HTTP succeeded`,
    });
    assert.deepEqual(
      seen.map((one) => [one.authorization, one['x-sent']]),
      [[undefined, 'yes']],
    );
    server.close();
  });
});

describe('redirects of a probe by http', () => {
  /** Answers with 200 at /well, 503 at /ill, and else sends to what stands behind the question mark. */
  async function serve(): Promise<{ port: number; server: HttpServer; seen: string[] }> {
    const seen: string[] = [];
    const server = createServer((request, response) => {
      seen.push(`${request.headers.host} ${request.url}`);
      const [path, place] = request.url!.split('?');
      const status = { '/well': 200, '/ill': 503 }[path!] ?? 302;
      const location = place === undefined ? {} : { location: decodeURIComponent(place) };
      response.writeHead(status, location).end('moved');
    });
    server.listen(0, HOST);
    await once(server, 'listening');
    return { port: (server.address() as AddressInfo).port, server, seen };
  }
  const to = (place: string): string => `/moved?${encodeURIComponent(place)}`;

  it('are followed on the same host, and the final response decides', async () => {
    const { port, server, seen } = await serve();
    const headers = [['Host', 'shop.example']] as const;
    const target = { type: 'http', isTls: false, host: HOST, port, headers } as const;
    const ask = (path: string): Promise<ProbeOutcome> =>
      inspect({ ...target, path, timeoutMs: 5_000 });
    assert.equal(await ask(to('/well')), undefined);
    assert.deepEqual(seen, [`shop.example ${to('/well')}`, 'shop.example /well']);
    assert.equal(
      await ask(to(`http://${HOST}:${port}/ill`)),
      'HTTP probe failed with statuscode: 503',
    );
    server.close();
  });

  it('to another host, or to none, are a success with a warning', async () => {
    const { port, server, seen } = await serve();
    const target = { type: 'http', isTls: false, host: HOST, port, headers: [] } as const;
    const ask = (path: string): Promise<ProbeOutcome> =>
      inspect({ ...target, path, timeoutMs: 5_000 });
    const warning = 'Probe terminated redirects, Response body: moved';
    assert.deepEqual(await ask(to('http://other.example/ill')), { warning });
    assert.deepEqual(await ask('/moved'), { warning });
    assert.equal(seen.length, 2);
    server.close();
  });

  it('that never end are a failure', async () => {
    const server = createServer((_request, response) => {
      response.writeHead(307, { location: '/again' }).end();
    });
    server.listen(0, HOST);
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    const target = {
      type: 'http',
      isTls: false,
      host: HOST,
      port,
      path: '/',
      headers: [],
    } as const;
    assert.equal(await inspect({ ...target, timeoutMs: 5_000 }), 'stopped after 10 redirects');
    server.close();
  });
});

describe('probes by grpc', () => {
  let server: Server | undefined;
  afterEach(() => server?.forceShutdown());

  /** Answers with the number that the name of the service is, 1 for no name. */
  async function serve(path: string): Promise<number> {
    const answer = (call: ServerUnaryCall<Asked, number>, done: sendUnaryData<number>): void =>
      done(null, call.request.service === '' ? 1 : Number(call.request.service));
    server = new Server();
    const method = {
      path,
      requestStream: false,
      responseStream: false,
      requestSerialize: ({ service }: Asked) => Buffer.from(service),
      requestDeserialize: (bytes: Buffer): Asked => ({ service: bytes.subarray(2).toString() }),
      responseSerialize: (status: number) => Buffer.from(status === 0 ? [] : [0x08, status]),
      responseDeserialize: (bytes: Buffer) => bytes.length,
    };
    server.addService({ check: method }, { check: answer });
    return new Promise((resolve, reject) => {
      server!.bindAsync(`${HOST}:0`, ServerCredentials.createInsecure(), (error, port) =>
        error === null ? resolve(port) : reject(error),
      );
    });
  }
  const ask = async (port: number, service: string): Promise<string | undefined> => {
    const outcome = await inspect({ type: 'grpc', host: HOST, port, service, timeoutMs: 5_000 });
    return typeof outcome === 'object' ? Object.values(outcome).join() : outcome;
  };

  it('succeed only if the server reports SERVING', async () => {
    const port = await serve('/grpc.health.v1.Health/Check');
    assert.equal(await ask(port, ''), undefined);
    assert.equal(await ask(port, '1'), undefined);
    assert.equal(await ask(port, '2'), 'service unhealthy (responded with "NOT_SERVING")');
    assert.equal(await ask(port, '0'), 'service unhealthy (responded with "UNKNOWN")');
  });

  it('go to the pod itself, whatever proxy the machine has', async () => {
    const port = await serve('/grpc.health.v1.Health/Check');
    const before = { ...process.env };
    delete process.env['no_proxy'];
    // Nobody listens there.
    process.env['grpc_proxy'] = `http://${HOST}:1`;
    try {
      assert.equal(await ask(port, ''), undefined);
    } finally {
      // Another object would change nothing outside of this program.
      delete process.env['grpc_proxy'];
      Object.assign(process.env, before);
    }
  });

  it('report a server that does not implement the health protocol', async () => {
    const port = await serve('/other.Service/Check');
    assert.match((await ask(port, '')) ?? '', /does not implement the grpc health protocol/);
  });

  it('fail if nothing listens', async () => {
    const port = await serve('/x.Y/Z');
    server!.forceShutdown();
    assert.match((await ask(port, '')) ?? '', /health rpc failed|no answer/);
  });
});
