// Measures at a real peer with many Services how fast a change of one takes effect, and what it costs.

import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { connect, createServer, type AddressInfo } from 'node:net';
import type { ApiServer } from '../api/api-server.ts';
import { makeNamespace } from '../api/loads.ts';
import { median } from '../consensus/contender.ts';
import { cpuSeconds, idleCost } from '../mesh/idle.ts';

/** An address for documentation, which this machine gets inside its own network namespace. */
const ADDRESS = '192.0.2.1';
const CLIENTS = 16;
const CHANGES = 50;
/** Before these, the peer's code is not compiled yet, and a change costs twice as much. */
const WARM_UPS = 150;
const MERGE = 'application/merge-patch+json';
const SLICES = '/apis/discovery.k8s.io/v1/namespaces/full/endpointslices';

/** Starts two servers that answer with their names, and returns their ports. */
async function startServers(): Promise<readonly number[]> {
  spawnSync('ip', ['addr', 'add', `${ADDRESS}/32`, 'dev', 'lo']);
  return Promise.all(
    ['old', 'new'].map(async (name) => {
      const server = createServer((socket) => socket.end(name)).listen(0, ADDRESS);
      server.unref();
      await once(server, 'listening');
      return (server.address() as AddressInfo).port;
    }),
  );
}

async function fill(peer: ApiServer, size: number, port: number): Promise<void> {
  await makeNamespace(peer, 'full');
  await peer.ask('POST', '/api/v1/namespaces/full/configmaps', { metadata: { name: 'other' } });
  let next = 0;
  const client = async (): Promise<void> => {
    while (next < size) {
      const name = `service-${next++}`;
      const spec = { ports: [{ port: 80 }] };
      await peer.ask('POST', '/api/v1/namespaces/full/services', { metadata: { name }, spec });
      await peer.ask('POST', SLICES, {
        metadata: { name, labels: { 'kubernetes.io/service-name': name } },
        addressType: 'IPv4',
        ports: [{ port }],
        endpoints: [{ addresses: [ADDRESS] }, { addresses: [ADDRESS] }],
      });
    }
  };
  await Promise.all(Array.from({ length: CLIENTS }, client));
}

/** The address of each Service at the peer. */
async function frontsOf(peer: ApiServer): Promise<ReadonlyMap<string, string>> {
  let text = '';
  for await (const piece of await peer.open('GET', '/apis/skein.dev/v1/peerstatuses/self'))
    text += String(piece);
  const { status } = JSON.parse(text) as {
    status: { fronts: { service: string; address: string }[] };
  };
  return new Map(status.fronts.map(({ service, address }) => [service, address]));
}

async function answerAt(front: string): Promise<string> {
  const [host = '', port] = front.split(':');
  const socket = connect(Number(port), host);
  let answer = '';
  socket.on('data', (piece) => (answer += String(piece)));
  await once(socket, 'close').catch(() => undefined);
  return answer;
}

/** `costMs` is the peer's CPU time beyond that for a change of a ConfigMap and the same number of connections. */
export async function measureServed(peer: ApiServer, size: number) {
  const [oldPort, newPort] = await startServers();
  await fill(peer, size, oldPort!);
  const [idle] = await idleCost(peer.pids, 5_000);
  const fronts = await frontsOf(peer);
  const cpuMs = (): number => cpuSeconds(peer.pids[0]!) * 1_000;
  const move = (name: string, port: number): Promise<unknown> =>
    peer.ask('PATCH', `${SLICES}/${name}`, { ports: [{ port }] }, MERGE);
  for (let change = 0; change < WARM_UPS; change++) {
    await move('service-0', change % 2 === 0 ? newPort! : oldPort!);
  }
  const servedMs: number[] = [];
  let connections = 0;
  const beforeMs = cpuMs();
  for (let change = 0; change < CHANGES; change++) {
    const name = `service-${(change * 7_919) % size}`;
    await move(name, newPort!);
    const writtenMs = performance.now();
    do connections++;
    while ((await answerAt(fronts.get(name)!)) !== 'new');
    servedMs.push(performance.now() - writtenMs);
  }
  const betweenMs = cpuMs();
  const data = (change: number): object => ({ data: { change: `${change}` } });
  for (let change = 0; change < CHANGES; change++) {
    await peer.ask('PATCH', '/api/v1/namespaces/full/configmaps/other', data(change), MERGE);
  }
  const unchanged = fronts.get('service-0')!;
  for (let done = 0; done < connections; done++) await answerAt(unchanged);
  const costMs = (betweenMs - beforeMs - (cpuMs() - betweenMs)) / CHANGES;
  return {
    services: size,
    servedMs: Number(median(servedMs).toFixed(1)),
    servedMostMs: Number(Math.max(...servedMs).toFixed(1)),
    costMs: Number(costMs.toFixed(2)),
    residentMb: Math.round(idle!.residentMb),
    idlePercent: Number(idle!.cpuPercent.toFixed(2)),
  };
}
